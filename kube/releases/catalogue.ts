import type { Diagnostic } from '../../lib/core/errors.ts';
import { getOwn } from '../../lib/core/objects.ts';
import { isAtLeast, minorVersion, parseVersion } from '../../lib/core/version.ts';

/** A set of compatible component versions, chosen from what upstream projects test or ship together. */
export interface ReleaseSet {
  readonly kubernetes: string;
  readonly containerd: string;
  readonly runc: string;
  readonly cniPlugins: string;
  readonly crictl: string;
  readonly nerdctl: string;
  readonly buildkit: string;
  readonly calico: string;
  /** The version of an external etcd. */
  readonly etcd: string;
  /** The tag of the pause image that kubeadm uses. */
  readonly pause: string;
}

/** The catalogue entry of one Kubernetes minor version. */
export interface Minor {
  /** The last day of upstream support, from kubernetes.io/releases. */
  readonly endOfLife: string;
  readonly set: ReleaseSet;
  /** The oldest supported patch release of each containerd minor version, from containerd's RELEASES.md. */
  readonly containerd: readonly string[];
  /** The oldest external etcd that kubeadm accepts (MinExternalEtcdVersion), by the first Kubernetes release that requires it. */
  readonly etcd: Readonly<Record<string, string>>;
}

/** The last day for which the catalogue was compared with upstream's releases. */
export const catalogueDate = '2027-01-02';

/** The earlier defaults that each of these has replaced. A role that is used on its own keeps them on a host. */
export const formerDefaults: ReadonlyMap<string, readonly string[]> = new Map([
  ['containerd-1.7.36', ['1.7.34']],
  ['containerd-2.0.15', ['2.0.11']],
  ['containerd-2.3.9', ['2.2.7', '2.3.4', '2.3.7']],
  ['runc-1.4.5', ['1.3.6', '1.4.3']],
  ['nerdctl-2.3.5', ['2.2.2']],
  ['buildkit-0.35.2', ['0.31.2', '0.34.1']],
  ['calico-3.32.4', ['3.32.1']],
  ['calico-3.33.1', ['3.32.1']],
]);

/** The supported Kubernetes minor versions, from oldest to newest. */
const minors: Readonly<Record<string, Minor>> = {
  '1.29': {
    endOfLife: '2025-02-28',
    set: {
      kubernetes: '1.29.15',
      containerd: '1.7.36',
      runc: '1.4.5',
      cniPlugins: '1.5.1',
      crictl: '1.29.0',
      nerdctl: '1.7.7',
      buildkit: '0.35.2',
      calico: '3.29.7',
      etcd: '3.5.37',
      pause: '3.9',
    },
    containerd: ['1.6.27', '1.7.11'],
    etcd: { '1.29.0': '3.4.13' },
  },
  '1.30': {
    endOfLife: '2025-07-15',
    set: {
      kubernetes: '1.30.14',
      containerd: '1.7.36',
      runc: '1.4.5',
      cniPlugins: '1.5.1',
      crictl: '1.30.1',
      nerdctl: '1.7.7',
      buildkit: '0.35.2',
      calico: '3.29.7',
      etcd: '3.5.37',
      pause: '3.9',
    },
    containerd: ['1.6.28', '1.7.13', '2.0.0', '2.1.0'],
    etcd: { '1.30.0': '3.4.13' },
  },
  '1.31': {
    endOfLife: '2025-11-11',
    set: {
      kubernetes: '1.31.14',
      containerd: '1.7.36',
      runc: '1.4.5',
      cniPlugins: '1.5.1',
      crictl: '1.31.1',
      nerdctl: '1.7.7',
      buildkit: '0.35.2',
      calico: '3.30.7',
      etcd: '3.5.37',
      pause: '3.10',
    },
    containerd: ['1.6.34', '1.7.20', '2.0.0', '2.1.0'],
    etcd: { '1.31.0': '3.5.11', '1.31.14': '3.5.24' },
  },
  '1.32': {
    endOfLife: '2026-02-28',
    set: {
      kubernetes: '1.32.13',
      containerd: '2.0.15',
      runc: '1.4.5',
      cniPlugins: '1.5.1',
      crictl: '1.32.0',
      nerdctl: '2.0.5',
      buildkit: '0.35.2',
      calico: '3.31.7',
      etcd: '3.5.37',
      pause: '3.10',
    },
    containerd: ['1.6.36', '1.7.24', '2.0.1', '2.1.0'],
    etcd: { '1.32.0': '3.5.11', '1.32.10': '3.5.24' },
  },
  '1.33': {
    endOfLife: '2026-06-28',
    set: {
      kubernetes: '1.33.13',
      containerd: '2.0.15',
      runc: '1.4.5',
      cniPlugins: '1.9.1',
      crictl: '1.33.0',
      nerdctl: '2.0.5',
      buildkit: '0.35.2',
      calico: '3.31.7',
      etcd: '3.5.37',
      pause: '3.10',
    },
    containerd: ['1.6.36', '1.7.24', '2.0.4', '2.1.0'],
    etcd: { '1.33.0': '3.5.11', '1.33.6': '3.5.21' },
  },
  '1.34': {
    endOfLife: '2026-10-27',
    set: {
      kubernetes: '1.34.12',
      containerd: '2.0.15',
      runc: '1.4.5',
      cniPlugins: '1.9.1',
      crictl: '1.34.0',
      nerdctl: '2.0.5',
      buildkit: '0.35.2',
      calico: '3.31.7',
      etcd: '3.6.18',
      pause: '3.10.1',
    },
    containerd: ['1.6.39', '1.7.28', '2.0.6', '2.1.3'],
    etcd: { '1.34.0': '3.5.21', '1.34.2': '3.5.24' },
  },
  '1.35': {
    endOfLife: '2027-02-28',
    set: {
      kubernetes: '1.35.12',
      containerd: '2.3.9',
      runc: '1.4.5',
      cniPlugins: '1.9.1',
      crictl: '1.35.0',
      nerdctl: '2.3.5',
      buildkit: '0.35.2',
      calico: '3.31.7',
      etcd: '3.6.18',
      pause: '3.10.1',
    },
    containerd: ['1.7.28', '2.1.5', '2.2.0', '2.3.0'],
    etcd: {},
  },
  '1.36': {
    endOfLife: '2027-06-28',
    set: {
      kubernetes: '1.36.8',
      containerd: '2.3.9',
      runc: '1.4.5',
      cniPlugins: '1.9.1',
      crictl: '1.36.0',
      nerdctl: '2.3.5',
      buildkit: '0.35.2',
      calico: '3.32.4',
      etcd: '3.6.18',
      pause: '3.10.2',
    },
    containerd: ['2.2.0', '2.3.0'],
    etcd: { '1.36.0': '3.5.24' },
  },
  '1.37': {
    endOfLife: '2027-10-28',
    set: {
      kubernetes: '1.37.4',
      containerd: '2.3.9',
      runc: '1.4.5',
      cniPlugins: '1.9.1',
      crictl: '1.37.0',
      nerdctl: '2.3.5',
      buildkit: '0.35.2',
      calico: '3.33.1',
      etcd: '3.6.18',
      pause: '3.10.2',
    },
    containerd: ['2.3.0', '2.4.0'],
    etcd: { '1.37.0': '3.5.24' },
  },
  '1.38': {
    endOfLife: '2028-02-28',
    set: {
      kubernetes: '1.38.0',
      containerd: '2.3.9',
      runc: '1.4.5',
      cniPlugins: '1.9.1',
      // The checksums of 1.38.0 are not known yet.
      crictl: '1.37.0',
      nerdctl: '2.3.5',
      buildkit: '0.35.2',
      // No release of Calico is tested with 1.38 yet.
      calico: '3.33.1',
      etcd: '3.6.18',
      pause: '3.10.2',
    },
    // RELEASES.md has no row for 1.38 yet. These are the maintained releases that it lists for 1.37.
    containerd: ['2.3.0', '2.4.0'],
    etcd: { '1.38.0': '3.5.24' },
  },
};

/** The version of a new cluster, if a role that is used on its own is given none. The starter has the same. */
export const defaultKubernetes: string = minors['1.36']?.set.kubernetes ?? '';

/** Returns the catalogue entry for a Kubernetes version, or undefined if its minor version is unknown. */
export const knownMinor = (kubernetes: string): Minor | undefined => getOwn(minors, minorVersion(kubernetes));

export const knownMinors = (): readonly (readonly [string, Minor])[] => Object.entries(minors);

export const newestKnownMinor: string = Object.keys(minors).at(-1) ?? '';

/** The first minor version that the catalogue lacks. */
export const nextMinor = `1.${parseVersion(newestKnownMinor).minor + 1}`;

/** Returns the entry that has the defaults of a Kubernetes version. The next minor version inherits the newest entry. */
export const findDefaults = (kubernetes: string): Pick<Minor, 'set' | 'etcd'> | undefined =>
  knownMinor(minorVersion(kubernetes) === nextMinor ? newestKnownMinor : kubernetes);

/** Whether the last day of upstream support is over. */
export const hasEnded = ({ endOfLife }: Pick<Minor, 'endOfLife'>, today: Date): boolean =>
  today.toISOString().slice(0, 10) > endOfLife;

const maxAgeDays = 90;

export function checkCatalogueAge(today: Date): readonly Diagnostic[] {
  const days = Math.floor((today.getTime() - Date.parse(catalogueDate)) / 86_400_000);
  if (days <= maxAgeDays) return [];
  const message = `konverge's catalogue of ${catalogueDate} is older than ${maxAgeDays} days, so its versions may lack security fixes`;
  const fix = 'update konverge, or find newer patch releases with `npx konverge releases --check`';
  return [{ message, fix }];
}

/** Both are built for Kubernetes 1.37. Helm promises nothing for a newer cluster than its own. */
export const defaultHelmVersion = (kubernetes: string): string =>
  isAtLeast(kubernetes, '1.35.0') ? '4.3.3' : '3.22.2';
