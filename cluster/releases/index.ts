export type { Minor, ReleaseSet } from './catalogue.ts';
export { defaultHelmVersion, knownMinor, knownMinors } from './catalogue.ts';
export { type Checksum, knownChecksum, knownChecksums } from './checksums/index.ts';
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
