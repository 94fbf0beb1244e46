export { knownMinor, knownMinors, minorOf } from './catalogue.ts';
export { knownChecksum } from './checksums/index.ts';
export { compareVersions } from './compare.ts';
export {
  buildkitMisfit,
  calicoMisfit,
  containerdMisfit,
  crictlMisfit,
  etcdMisfit,
  kubernetesMisfit,
  type Misfit,
} from './compatibility.ts';
export type { Minor, ReleaseSet } from './minor.ts';
export type { Checksum } from './sums.ts';
