import { knownMinor, knownMinors, minorOf } from './catalogue.ts';
import { compareVersions } from './compare.ts';
import type { ReleaseSet } from './minor.ts';

/** Two releases that do not go together. */
export interface Misfit {
  readonly of: keyof ReleaseSet;
  readonly message: string;
  readonly fix: string;
  /** it works perhaps, and nobody has tested it */
  readonly note?: true;
}

// docs.tigera.io, "System requirements" of each version: the minor versions of Kubernetes that it is tested with.
const calicoTested: Readonly<Record<string, readonly [number, number]>> = {
  '3.26': [24, 28],
  '3.27': [27, 29],
  '3.28': [27, 30],
  '3.29': [29, 32],
  '3.30': [31, 35],
  '3.31': [32, 35],
  '3.32': [34, 36],
};

/** Advisories GHSA-4c29-8rgm-jvjj (CVE-2026-33747, -33748). */
const safeBuildkit = '0.28.1';

/** Whether containerd supports this Kubernetes: by the oldest good release of its own minor version. */
export function containerdMisfit({ kubernetes, containerd }: Pick<ReleaseSet, 'kubernetes' | 'containerd'>): Misfit[] {
  const minor = knownMinor(kubernetes);
  if (minor === undefined) return [];
  const least = minor.containerd.find((each) => minorOf(each) === minorOf(containerd));
  const newest = minor.containerd.at(-1) ?? '0';
  if (least !== undefined && compareVersions(containerd, least) >= 0) return [];
  const kind = `Kubernetes ${minorOf(kubernetes)}`;
  // A later containerd than the table knows is made for later versions of Kubernetes as well as this one.
  if (least === undefined && compareVersions(containerd, newest) > 0) {
    return [
      {
        of: 'containerd',
        message: `${containerd} was not tested with ${kind}`,
        fix: suggested(minor.set.containerd),
        note: true,
      },
    ];
  }
  const wants = least === undefined ? `${minor.containerd.join(' or ')} or later` : `${least} or later`;
  return [
    {
      of: 'containerd',
      message: `${containerd} is too old for ${kind}, which needs ${wants}`,
      fix: suggested(minor.set.containerd),
    },
  ];
}

const suggested = (version: string): string => `take ${version}, or leave it out: it is chosen by versions.kubernetes`;

/** kubeadm's preflight refuses an external etcd below its minimum. */
export function etcdMisfit({ kubernetes, etcd }: Pick<ReleaseSet, 'kubernetes' | 'etcd'>): Misfit[] {
  const minor = knownMinor(kubernetes);
  const since = Object.entries(minor?.etcd ?? {}).filter(([patch]) => compareVersions(kubernetes, patch) >= 0);
  const least = since.at(-1)?.[1];
  if (minor === undefined || least === undefined || compareVersions(etcd, least) >= 0) return [];
  return [
    {
      of: 'etcd',
      message: `${etcd} is too old: kubeadm ${kubernetes} wants ${least} or later`,
      fix: suggested(minor.set.etcd),
    },
  ];
}

export function calicoMisfit({ kubernetes, calico }: Pick<ReleaseSet, 'kubernetes' | 'calico'>): Misfit[] {
  const key = minorOf(calico);
  const [low, high] = (Object.hasOwn(calicoTested, key) ? calicoTested[key] : undefined) ?? [
    0,
    Number.POSITIVE_INFINITY,
  ];
  const minor = Number(kubernetes.split('.')[1]);
  if (minor >= low && minor <= high) return [];
  const message = `Calico ${calico} is tested with Kubernetes 1.${low} to 1.${high}, this is 1.${minor}`;
  const better = knownMinor(kubernetes)?.set.calico;
  return [
    { of: 'calico', message, fix: better === undefined ? 'look for one that is' : suggested(better), note: true },
  ];
}

/** A build can leave its sandbox by what these releases have. */
export function buildkitMisfit({ buildkit }: Pick<ReleaseSet, 'buildkit'>): Misfit[] {
  if (compareVersions(buildkit, safeBuildkit) >= 0) return [];
  const message = `${buildkit} has the holes CVE-2026-33747 and CVE-2026-33748`;
  return [{ of: 'buildkit', message, fix: `take ${safeBuildkit} or later`, note: true }];
}

/** crictl speaks to older runtimes, and a kubelet's newer one may know what it does not. */
export function crictlMisfit({ kubernetes, crictl }: Pick<ReleaseSet, 'kubernetes' | 'crictl'>): Misfit[] {
  const [own, other] = [Number(kubernetes.split('.')[1]), Number(crictl.split('.')[1])];
  if (knownMinor(kubernetes) === undefined || other >= own - 3) return [];
  return [
    {
      of: 'crictl',
      message: `${crictl} is old for Kubernetes ${minorOf(kubernetes)}`,
      fix: 'take one of its minor version',
      note: true,
    },
  ];
}

/** Older than the catalogue: the roles no longer speak its API. Newer: neither refused nor known to work. */
export function kubernetesMisfit({ kubernetes }: Pick<ReleaseSet, 'kubernetes'>): Misfit[] {
  if (knownMinor(kubernetes) !== undefined) return [];
  const oldest = knownMinors()[0]?.[0] ?? '';
  if (compareVersions(kubernetes, oldest) < 0) {
    const message = `Kubernetes ${minorOf(kubernetes)} is too old: konverge has ${oldest} and later`;
    return [{ of: 'kubernetes', message, fix: 'see npx konverge releases' }];
  }
  const message = `Kubernetes ${minorOf(kubernetes)} is not in this release's catalogue: nothing is known of what fits it`;
  return [{ of: 'kubernetes', message, fix: 'see npx konverge releases', note: true }];
}
