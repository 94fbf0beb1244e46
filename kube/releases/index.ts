export type { Minor, ReleaseSet } from './catalogue.ts';
export {
  catalogueDate,
  checkCatalogueAge,
  defaultHelmVersion,
  formerDefaults,
  hasEnded,
  knownMinor,
  knownMinors,
  unconfirmedFixes,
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
