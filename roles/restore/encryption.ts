import { parseDocument } from 'yaml';
import { configMapEntry } from '../../kube/api/component-config.ts';
import { defineKubectl } from '../../kube/api/kubectl.ts';
import { hostApiServer } from '../../kube/control-plane/nodes.ts';
import { staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { parkedFolder } from '../../kube/control-plane/stop.ts';
import { changeKeys } from '../../kube/encryption/change-keys.ts';
import {
  type EncryptionConfig,
  encryptionFile,
  encryptionFlag,
  encryptionFlags,
  formatConfig,
  identity,
  listKeyNames,
  orderProviders,
  parseConfig,
} from '../../kube/encryption/config.ts';
import {
  assertAllNodes,
  type ControlPlane,
  isCoordinator,
  readControlPlane,
  readKeys,
} from '../../kube/encryption/nodes.ts';
import { encryptionStateProbe, keyFile } from '../../kube/encryption/state.ts';
import { type Context, command, type Resource, refused, sh } from '../../lib/index.ts';
import { getAtPath, planned } from '../../lib/internal.ts';
import { readBackupEntry } from './backup-file.ts';
import type { RestoreVars } from './vars.ts';

const parkedManifest = `${parkedFolder}/kube-apiserver.yaml`;
// The parked one is read first, because it may be moved back meanwhile.
const manifests = [parkedManifest, staticPodManifestPath('kube-apiserver')];

interface RestoredKeys {
  readonly cluster: ControlPlane;
  /** Reads the backup's Secrets, and writes as the cluster does now. */
  readonly config: EncryptionConfig;
  readonly isBackupPlain: boolean;
}

/**
 * Combines the keys of the cluster with those of the backup. Returns undefined if neither has konverge's keys. The result
 * is the same after some nodes have stored it.
 * @throws Refused if only one of them has an encryption configuration of the operator's own
 */
async function mergeBackupKeys(
  context: Context,
  vars: RestoreVars,
  text: string | undefined,
): Promise<RestoredKeys | undefined> {
  const cluster = await readControlPlane(context, vars.controlPlaneGroup, encryptionStateProbe(manifests));
  const { nodes } = cluster;
  const backup = text === undefined ? { providers: [identity], keys: new Map() } : parseConfig(text);
  const active = nodes.filter(({ isActive }) => isActive);
  if (active.length === 0 && (backup === undefined || backup.keys.size === 0)) return undefined;
  if (backup === undefined || nodes.some(({ isActive, state }) => !isActive && state.path !== undefined)) {
    throw refused("either the backup or the cluster has an encryption configuration that is not konverge's", {
      fix: "give the API servers the encryption settings of the backup's time, with the keys of its encryption.yaml, then restore it",
    });
  }
  assertAllNodes(vars, cluster);
  const keys = new Map([...backup.keys, ...(await readKeys(nodes))]);
  // If all nodes have lost their files, the backup's key stays in use.
  const inUse = active.flatMap(({ providers }) => providers?.[0] ?? []);
  const [writer = identity] = listKeyNames(
    inUse.length === 0 && active.length > 0 ? backup.providers.slice(0, 1) : inUse,
  );
  const providers = orderProviders(writer, [...backup.providers, ...nodes.flatMap((node) => node.providers ?? [])]);
  return { cluster, config: { providers, keys }, isBackupPlain: text === undefined };
}

/** A damaged backup is reported where it is unpacked. Only a dry run continues after that step without having read it. */
function readBackupKeys({ from }: RestoreVars, mayBeDamaged: boolean): Promise<string | undefined> {
  const keys = readBackupEntry(from, 'encryption.yaml');
  return mayBeDamaged ? keys.catch(() => undefined) : keys;
}

/** @throws Refused if the restored Secrets would be unreadable */
export async function checkBackupKeys(context: Context, vars: RestoreVars): Promise<void> {
  await mergeBackupKeys(context, vars, await readBackupKeys(vars, true));
}

const flagLines = Object.entries(encryptionFlags).map(([name, value]) => `\\1- --${name}=${value}`);

/** The cluster may have been decrypted since the backup. */
const encryptionFlagsAdded = (): Resource<unknown> =>
  command('encryption flags', {
    what: 'configure the API server with the encryption keys',
    unless: sh`grep -qsF -e ${`--${encryptionFlag}=${encryptionFile}`} ${manifests}`,
    run: sh`umask 077
sed ${`s|^\\( *\\)- kube-apiserver$|&\\n${flagLines.join('\\n')}|`} ${parkedManifest} >${parkedManifest}.new &&
  mv -f ${parkedManifest}.new ${parkedManifest}`,
  });

/** Lets the stopped API server of this node read the backup's Secrets. */
export async function installBackupKeys(context: Context, vars: RestoreVars): Promise<void> {
  const merged = await mergeBackupKeys(context, vars, await readBackupKeys(vars, context.check));
  if (merged === undefined) return;
  const keys = keyFile('restore', 'accept the Secrets of the backup', formatConfig(merged.config));
  await context.ensure(keys, encryptionFlagsAdded());
}

/** Stores the restored Secrets as the cluster did before the restore, and removes the keys of the backup. */
export async function rewriteRestoredSecrets(context: Context, vars: RestoreVars): Promise<void> {
  if (!(await isCoordinator(context, vars))) return;
  const merged = await mergeBackupKeys(context, vars, await readBackupKeys(vars, context.check));
  if (merged === undefined) return;
  const { cluster, config, isBackupPlain } = merged;
  const [target = identity] = config.providers;
  if (isBackupPlain || !context.check) await storeFlags(context, vars);
  const nodes = context.check
    ? cluster.nodes.map((node) => ({ ...node, isActive: true, providers: config.providers }))
    : cluster.nodes;
  await changeKeys(context, vars, { nodes, keys: config.keys }, target);
  if (target === identity) context.note('the Secrets are stored in plain text: run npx konverge site');
}

/** The restored kubeadm-config lacks the flags, so an upgrade or a join would start an API server without the keys. */
async function storeFlags(context: Context, vars: RestoreVars): Promise<void> {
  const api = hostApiServer(context.host, vars);
  if (context.check) {
    const changes = [{ path: 'ClusterConfiguration', to: 'update content' }];
    await context.ensure(planned('command', 'ConfigMap kubeadm-config', changes));
    return;
  }
  const stored = await context.read({
    script: sh`${defineKubectl(api)}
k -n kube-system get configmap kubeadm-config -o 'jsonpath={.data.ClusterConfiguration}'`,
    parse: (out) => out.toString('utf8'),
  });
  await context.ensure(configMapEntry('kubeadm-config', 'ClusterConfiguration', withEncryptionFlags(stored), api));
}

/** Adds the flags to a ClusterConfiguration. They are a map in v1beta3, and a list in later versions. */
export function withEncryptionFlags(stored: string): string {
  if (stored.includes(encryptionFile)) return stored;
  const document = parseDocument(stored, { version: '1.1' });
  const path = ['apiServer', 'extraArgs'];
  const current = getAtPath(document.toJS(), path);
  const added = Object.entries(encryptionFlags).map(([name, value]) => ({ name, value }));
  const flags = stored.includes('kubeadm.k8s.io/v1beta3')
    ? { ...(typeof current === 'object' && current), ...encryptionFlags }
    : [...(Array.isArray(current) ? current : []), ...added];
  if (!document.has('apiServer')) document.set('apiServer', document.createNode({}));
  document.setIn(path, document.createNode(flags));
  return document.toString({ lineWidth: 0 });
}
