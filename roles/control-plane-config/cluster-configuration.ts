import { isDeepStrictEqual } from 'node:util';
import { parseDocument } from 'yaml';
import { parseDuration } from '../../kube/api/component-config.ts';
import { defaultCertificateDays } from '../../kube/kubeadm/settings.ts';
import { parseDocuments } from '../../kube/manifests/cluster-manifest.ts';
import type { Diagnostic } from '../../lib/index.ts';
import { getAtPath, isPlainMap, problemIf } from '../../lib/internal.ts';

/**
 * A kubeadm ClusterConfiguration in any API version.
 * @see https://kubernetes.io/docs/reference/config-api/kubeadm-config.v1beta4/
 */
type Fields = Readonly<Record<string, unknown>>;

/** Extracts the ClusterConfiguration from a `kubeadm init` configuration file. */
export const findClusterConfiguration = (config: string): Fields =>
  parseDocuments(config)
    .filter(isPlainMap)
    .find(({ kind }) => kind === 'ClusterConfiguration') ?? {};

/** The settings that are fixed when a cluster is created, each with its var and its path. */
const immutableSettings: readonly (readonly [varName: string, ...path: readonly string[]])[] = [
  ['cluster.podSubnet', 'networking', 'podSubnet'],
  ['cluster.serviceSubnet', 'networking', 'serviceSubnet'],
  ['cluster.dnsDomain', 'networking', 'dnsDomain'],
  ['cluster.endpoint', 'controlPlaneEndpoint'],
  ['etcd.dataDir', 'etcd', 'local', 'dataDir'],
];

const formatValue = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value ?? 'unset'));

/** Describes each immutable setting that the vars would change. */
export function findImmutableChanges(stored: string, desired: Fields): readonly string[] {
  const [current] = parseDocuments(stored);
  return immutableSettings.flatMap(([name, ...path]) => {
    const [from, to] = [getAtPath(current, path), getAtPath(desired, path)];
    return from === undefined || from === to
      ? []
      : [`${name} would change from ${formatValue(from)} to ${formatValue(to)}`];
  });
}

export function checkImmutableSettings(stored: string, desired: Fields): readonly Diagnostic[] {
  const conflicts = findImmutableChanges(stored, desired);
  return problemIf(conflicts.length > 0, {
    message: `the vars change immutable cluster settings: ${conflicts.join('; ')}`,
    fix: 'restore the previous values: they cannot be changed in an existing cluster; if the ConfigMap was edited instead, run `kubectl -n kube-system edit configmap kubeadm-config`',
  });
}

/** The fields that are kept in sync with the vars. */
const mutableFields = ['apiServer', 'controllerManager', 'scheduler', 'etcd', 'dns', 'imageRepository', 'clusterName'];

/**
 * Merges the mutable fields of `desired` into the stored ClusterConfiguration. Returns `stored` unchanged if it is
 * equivalent: kubeadm omits empty values, and writes flags as either a map or a list.
 */
export function mergeSettings(stored: string, desired: Fields, leftoverSans: readonly string[] = []): string {
  const [current] = parseDocuments(stored);
  const isSame = mutableFields.every((name) =>
    isDeepStrictEqual(normalize(getAtPath(current, [name])), normalize(getAtPath(desired, [name]))),
  );
  const hasLifetime = parseDuration(getLifetime(current)) === parseDuration(getLifetime(desired));
  const isStored = (name: string): boolean => listSans(current).includes(name);
  if (isSame && hasLifetime && listSans(desired).every(isStored) && !leftoverSans.some(isStored)) return stored;
  // YAML 1.1, so that strings such as `on` are quoted.
  const document = parseDocument(stored, { version: '1.1' });
  for (const name of ['apiVersion', ...mutableFields]) document.setIn([name], getAtPath(desired, [name]));
  if (!hasLifetime) document.set(lifetimeField, getLifetime(desired));
  return document.toString({ lineWidth: 0 });
}

/** Joins, upgrades and the renewal timer issue certificates for this period. kubeadm stores its default too. */
const lifetimeField = 'certificateValidityPeriod';

const getLifetime = (configuration: unknown): unknown =>
  getAtPath(configuration, [lifetimeField]) ?? `${defaultCertificateDays * 24}h`;

/** Returns the certificate SANs. Those of removed hosts may remain. */
export function listSans(configuration: unknown): readonly string[] {
  const names = getAtPath(configuration, ['apiServer', 'certSANs']);
  return Array.isArray(names) ? names.map(String) : [];
}

const ignoredFields = new Set(['certSANs', 'timeoutForControlPlane']);

function normalize(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(normalize);
  if (!isPlainMap(value)) return value;
  const entries = Object.entries(value)
    .filter(([name]) => !ignoredFields.has(name))
    .map(([name, child]) => [name, name === 'extraArgs' ? flagEntries(child) : normalize(child)] as const)
    .filter(([, child]) => !isEmpty(child));
  return Object.fromEntries(entries);
}

/** Returns the flags sorted by name, as kubeadm stores those of a cluster from 1.30. The values of a repeated flag keep their order. */
function flagEntries(value: unknown): unknown {
  const entries = Array.isArray(value)
    ? value.map((flag) => [getAtPath(flag, ['name']), getAtPath(flag, ['value'])])
    : Object.entries(value ?? {});
  return entries.toSorted(([a], [b]) => String(a).localeCompare(String(b)));
}

const isEmpty = (value: unknown): boolean =>
  value === undefined ||
  value === null ||
  value === '' ||
  value === false ||
  (typeof value === 'object' && Object.keys(value).length === 0);
