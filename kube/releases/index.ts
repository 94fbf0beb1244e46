export type { Minor, ReleaseSet } from './catalogue.ts';
export {
  catalogueDate,
  checkCatalogueAge,
  defaultHelmVersion,
  defaultKubernetes,
  findDefaults,
  formerDefaults,
  hasEnded,
  knownMinor,
  knownMinors,
  nextMinor,
} from './catalogue.ts';
export { type Checksum, knownChecksum, knownChecksums, newestKnownPatch } from './checksums/index.ts';
export {
  checkBuildkitVersion,
  checkCalicoVersion,
  checkContainerdVersion,
  checkCrictlVersion,
  checkEtcdVersion,
  checkKubernetesVersion,
  type Defect,
  findBackupDefects,
} from './compatibility.ts';
export { allowsStackedLabel, hasDestinationPolicy } from './containerd-changes.ts';
export {
  findSecurityFix,
  isSecuredProgram,
  type SecuredProgram,
  type SecurityFix,
  securityFixes,
} from './security-fixes.ts';
export {
  findClusterNote,
  findRoleNote,
  listSecurityNotes,
  listSecurityNotesOfVars,
  type SecurityNote,
} from './security-notes.ts';
