import type { Diagnostic } from '../../lib/index.ts';
import { compareVersions, minorVersion, parseVersion, problemIf } from '../../lib/internal.ts';
import type { NodeSummary } from '../api/nodes.ts';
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
    fix: `upgrade to the latest ${major}.${minor + 1} release first. upgrade does that itself, except from a bundle, with --tags, --start-at, --out or --plan, or if --limit leaves out a control-plane node or an etcd member`,
  };
}

/** Returns how many minor versions a kubelet may be behind an API server. */
const maxSkew = (serverMinor: number): number => (serverMinor >= 28 ? 3 : 2);

/** A Node has no version until a kubelet has reported for it. */
export const isKubeletTooOld = (kubelet: string, server: string): boolean =>
  kubelet !== '' && minorsBetween(kubelet, server) > maxSkew(parseVersion(server).minor);

const describeNodes = (nodes: readonly NodeSummary[]): string =>
  nodes.map((node) => `${node.name} (${node.version})`).join(', ');

/** Reports the Nodes that keep a cluster at `current` from reaching `version`, and how far it can go with them. */
export function checkOldKubelets(
  nodes: readonly NodeSummary[],
  current: string,
  version: string,
): readonly Diagnostic[] {
  const tooOld = nodes.filter((node) => isKubeletTooOld(node.version, version));
  const [oldest] = tooOld.map((node) => node.version).toSorted(compareVersions);
  if (oldest === undefined) return [];
  const { major, minor } = parseVersion(oldest);
  const furthest = minor + maxSkew(minor + 3);
  const partway =
    furthest > parseVersion(current).minor
      ? `set versions.kubernetes to a ${major}.${furthest} release, which is as far as they allow. To go further, `
      : `they allow no version after ${major}.${furthest}, so `;
  return [
    {
      message: `kubelets too old for API server ${minorVersion(version)}: ${describeNodes(tooOld)}`,
      fix: `${partway}first upgrade these hosts with versions.kubernetes at the cluster's version (now ${current}). For a host that will not return, set \`state: 'leaving'\` and run npx konverge remove`,
    },
  ];
}

function checkKubeletSkew({ nodes }: ClusterVersions, oldest: string, version: string): readonly Diagnostic[] {
  const tooNew = nodes.filter(
    (node) => node.version !== '' && minorsBetween(oldest, node.version) > 0 && node.version !== version,
  );
  return [
    ...checkOldKubelets(nodes, oldest, version),
    ...problemIf(tooNew.length > 0, {
      message: `kubelets newer than the oldest API server (${oldest}): ${describeNodes(tooNew)}`,
      fix: `install kubelet ${oldest} on these nodes first: a kubelet must not be newer than any API server`,
    }),
  ];
}
