import type { Diagnostic } from '../../lib/index.ts';
import { compareVersions, minorVersion, parseVersion, problemIf } from '../../lib/internal.ts';
import { type ClusterVersions, configuredVersion } from './versions.ts';

const minorsBetween = (older: string, newer: string): number => parseVersion(newer).minor - parseVersion(older).minor;

/**
 * Lists the reasons why the cluster cannot be upgraded directly to `version`.
 * @see https://kubernetes.io/releases/version-skew-policy/
 */
export function checkVersionSkew(running: ClusterVersions, version: string): readonly Diagnostic[] {
  const servers = running.components.filter(({ name }) => name === 'kube-apiserver').map((pod) => pod.version);
  const configured = configuredVersion(running);
  if (configured === undefined) {
    const message = 'the cluster has no ConfigMap kube-system/kubeadm-config, which kubeadm needs for an upgrade';
    const fix = 'recreate it on a control-plane node: kubeadm init phase upload-config kubeadm --config FILE';
    return [{ message, fix }];
  }
  const versions = [...servers, configured].filter((candidate) => candidate !== '').toSorted(compareVersions);
  const [oldest = version, newest = version] = [versions[0], versions.at(-1)];
  const pathProblem = checkUpgradePath(oldest, newest, version);
  return [...(pathProblem === undefined ? [] : [pathProblem]), ...checkKubeletSkew(running, oldest, version)];
}

function checkUpgradePath(oldest: string, newest: string, version: string): Diagnostic | undefined {
  if (compareVersions(newest, version) > 0 && oldest === newest) {
    return {
      message: `the cluster runs ${newest}, which is newer than ${version}: downgrades are not supported`,
      fix: `set versions.kubernetes to "${newest}"; only a backup can restore the state of an earlier version`,
    };
  }
  if (oldest !== newest && newest !== version) {
    return {
      message: `an upgrade from ${oldest} to ${newest} is incomplete`,
      fix: `finish it first: set versions.kubernetes to "${newest}" and run again`,
    };
  }
  if (minorsBetween(oldest, version) <= 1) return undefined;
  const { major, minor } = parseVersion(oldest);
  return {
    message: `the cluster runs ${oldest}: an upgrade to ${version} would skip a minor version`,
    fix: `upgrade to the latest ${major}.${minor + 1} release first. upgrade does that itself, except from a bundle or with --limit, --tags, --start-at, --out or --plan`,
  };
}

function checkKubeletSkew(running: ClusterVersions, oldest: string, version: string): readonly Diagnostic[] {
  // A Node has no version until a kubelet has reported for it.
  const nodes = running.nodes.filter((node) => node.version !== '');
  // Since 1.28 a kubelet may be three minor versions behind.
  const maxSkew = parseVersion(version).minor >= 28 ? 3 : 2;
  const tooOld = nodes.filter((node) => minorsBetween(node.version, version) > maxSkew);
  const tooNew = nodes.filter((node) => minorsBetween(oldest, node.version) > 0 && node.version !== version);
  const describe = (list: typeof nodes): string => list.map((node) => `${node.name} (${node.version})`).join(', ');
  return [
    ...problemIf(tooOld.length > 0, {
      message: `kubelets too old for API server ${minorVersion(version)}: ${describe(tooOld)}`,
      fix: `upgrade the kubelets first: set versions.kubernetes to "${oldest}" and run again`,
    }),
    ...problemIf(tooNew.length > 0, {
      message: `kubelets newer than the oldest API server (${oldest}): ${describe(tooNew)}`,
      fix: `install kubelet ${oldest} on these nodes first: a kubelet must not be newer than any API server`,
    }),
  ];
}
