import { minorOf } from '../version.ts';
import { type ClusterVersions, configuredVersion } from './versions.ts';

/** What is wrong, and what the operator can do about it. */
export interface Hindrance {
  readonly what: string;
  readonly fix: string;
}

type Numbers = readonly [major: number, minor: number, patch: number];

const numbersOf = (version: string): Numbers => {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map(Number);
  return [major, minor, patch];
};

/** Negative, 0 or positive, as numbers and not as text. */
export function compareReleases(left: string, right: string): number {
  const [a, b] = [numbersOf(left), numbersOf(right)];
  return a[0] - b[0] || a[1] - b[1] || a[2] - b[2];
}

const minorsBetween = (older: string, newer: string): number => numbersOf(newer)[1] - numbersOf(older)[1];

/**
 * Why a cluster that runs this cannot become `version` in one go; [] = it can, or is. Pure.
 * @see https://kubernetes.io/releases/version-skew-policy/
 */
export function skewHindrances(running: ClusterVersions, version: string): readonly Hindrance[] {
  const servers = running.components.filter(({ name }) => name === 'kube-apiserver').map((each) => each.version);
  const recorded = configuredVersion(running);
  if (recorded === undefined) {
    return [
      {
        what: 'the cluster has no ConfigMap kube-system/kubeadm-config, without which kubeadm upgrades nothing',
        fix: 'store it again on a control plane: kubeadm init phase upload-config kubeadm --config FILE',
      },
    ];
  }
  const all = [...servers, recorded].filter((each) => each !== '').toSorted(compareReleases);
  const [oldest = version, newest = version] = [all[0], all.at(-1)];
  return [...wayHindrances(oldest, newest, version), ...kubeletHindrances(running, oldest, version)];
}

function wayHindrances(oldest: string, newest: string, version: string): readonly Hindrance[] {
  if (compareReleases(newest, version) > 0 && oldest === newest) {
    return [
      {
        what: `the cluster runs ${newest}, which is newer than ${version}: there is no way back`,
        fix: `set versions.kubernetes to "${newest}"; what a version before knew is in a backup`,
      },
    ];
  }
  if (oldest !== newest && newest !== version) {
    return [
      {
        what: `an upgrade from ${oldest} to ${newest} is half done`,
        fix: `finish it first: set versions.kubernetes to "${newest}" and run this again`,
      },
    ];
  }
  if (minorsBetween(oldest, version) <= 1) return [];
  const [major, minor] = numbersOf(oldest);
  return [
    {
      what: `the cluster runs ${oldest}: a minor version cannot be left out on the way to ${version}`,
      fix: `upgrade to the newest ${major}.${minor + 1} first, then go on from there`,
    },
  ];
}

function kubeletHindrances({ nodes }: ClusterVersions, oldest: string, version: string): readonly Hindrance[] {
  // Since 1.28 a kubelet may be three minor versions behind.
  const behind = numbersOf(version)[1] >= 28 ? 3 : 2;
  const late = nodes.filter((node) => minorsBetween(node.version, version) > behind);
  const ahead = nodes.filter((node) => minorsBetween(oldest, node.version) > 0 && node.version !== version);
  const named = (all: typeof nodes): string => all.map((node) => `${node.name} (${node.version})`).join(', ');
  return [
    ...(late.length === 0
      ? []
      : [
          {
            what: `kubelets too old for an API server of ${minorOf(version)}: ${named(late)}`,
            fix: `upgrade the kubelets to ${oldest} first: versions.kubernetes "${oldest}", and run this again`,
          },
        ]),
    ...(ahead.length === 0
      ? []
      : [
          {
            what: `kubelets newer than the oldest API server (${oldest}): ${named(ahead)}`,
            fix: `a kubelet must not be newer than any API server: install kubelet ${oldest} there first`,
          },
        ]),
  ];
}
