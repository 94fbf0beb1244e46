import { isDeepStrictEqual } from 'node:util';
import { parseDocument } from 'yaml';
import { parseDocuments } from '../../lib/kubernetes/internal.ts';

/** A ClusterConfiguration of kubeadm, in any version of its API. @see https://kubernetes.io/docs/reference/config-api/kubeadm-config.v1beta4/ */
type Fields = Readonly<Record<string, unknown>>;

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const at = (fields: unknown, ...path: readonly string[]): unknown =>
  path.reduce((value, name) => (isFields(value) && Object.hasOwn(value, name) ? value[name] : undefined), fields);

/** The one in a file for `kubeadm init`. */
export const clusterConfigurationIn = (config: string): Fields =>
  parseDocuments(config)
    .filter(isFields)
    .find(({ kind }) => kind === 'ClusterConfiguration') ?? {};

/** What a cluster has from its beginning, and the var that says it. */
const identity: readonly (readonly [var_: string, ...path: readonly string[]])[] = [
  ['cluster.podSubnet', 'networking', 'podSubnet'],
  ['cluster.serviceSubnet', 'networking', 'serviceSubnet'],
  ['cluster.dnsDomain', 'networking', 'dnsDomain'],
  ['cluster.endpoint', 'controlPlaneEndpoint'],
  ['etcd.dataDir', 'etcd', 'local', 'dataDir'],
];

const inWords = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value ?? 'nothing'));

/** Vars that say another cluster than this one: `cluster.podSubnet would be 10.1.0.0/16, and was 10.244.0.0/16`. */
export function otherIdentity(recorded: string, wished: Fields): readonly string[] {
  const [old] = parseDocuments(recorded);
  return identity.flatMap(([name, ...path]) => {
    const [had, has] = [at(old, ...path), at(wished, ...path)];
    return had === undefined || had === has ? [] : [`${name} would be ${inWords(has)}, and was ${inWords(had)}`];
  });
}

/** What follows the vars for as long as the cluster lives. */
const settings = ['apiServer', 'controllerManager', 'scheduler', 'etcd', 'dns', 'imageRepository', 'clusterName'];

/**
 * The ClusterConfiguration `recorded` with the settings of `wished`; all else stays. The text itself when it has them already, in
 * whatever way: kubeadm leaves out what is empty, and writes flags as a map or as a list.
 */
export function withSettings(recorded: string, wished: Fields): string {
  const [old] = parseDocuments(recorded);
  const same = settings.every((name) => isDeepStrictEqual(plain(at(old, name)), plain(at(wished, name))));
  if (same && namesIn(wished).every((name) => namesIn(old).includes(name))) return recorded;
  // 1.1, so that a text as `on` is written in quotes.
  const document = parseDocument(recorded, { version: '1.1' });
  for (const name of ['apiVersion', ...settings]) document.setIn([name], at(wished, name));
  return document.toString({ lineWidth: 0 });
}

/** For the certificate. Those of hosts that have gone may stay. */
function namesIn(configuration: unknown): readonly unknown[] {
  const names = at(configuration, 'apiServer', 'certSANs');
  return Array.isArray(names) ? names : [];
}

const own = new Set(['certSANs', 'timeoutForControlPlane']);

function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(plain);
  if (!isFields(value)) return value;
  const said = Object.entries(value)
    .filter(([name]) => !own.has(name))
    .map(([name, each]) => [name, name === 'extraArgs' ? flags(each) : plain(each)] as const)
    .filter(([, each]) => !isNothing(each));
  return Object.fromEntries(said);
}

const flags = (value: unknown): unknown =>
  Array.isArray(value) ? value.map((flag) => [at(flag, 'name'), at(flag, 'value')]) : Object.entries(value ?? {});

const isNothing = (value: unknown): boolean =>
  value === undefined ||
  value === null ||
  value === '' ||
  value === false ||
  (typeof value === 'object' && Object.keys(value).length === 0);
