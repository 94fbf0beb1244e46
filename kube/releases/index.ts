export type { Minor, ReleaseSet } from './catalogue.ts';
export { defaultHelmVersion, hasEnded, knownMinor, knownMinors } from './catalogue.ts';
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
