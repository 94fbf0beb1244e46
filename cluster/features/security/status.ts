import { encryptionFile, identity, parseKeyTime } from '../../../kube/encryption/config.ts';
import { type LoadState, loadStateProbe } from '../../../kube/encryption/loaded.ts';
import { copyFileFix, mergeProviders } from '../../../kube/encryption/plan.ts';
import {
  type EncryptionState,
  encryptionStateProbe,
  isEncrypted,
  usesKeyFile,
} from '../../../kube/encryption/state.ts';
import { storedSecretsProbe } from '../../../kube/encryption/stored-secrets.ts';
import { asKonvergeError, hostSet, type ReadContext } from '../../../lib/index.ts';
import { omitUndefined } from '../../../lib/internal.ts';
import { createFinding, type Finding, type Status, withHost } from '../../core/status.ts';
import { type ClusterHost, externalEtcd, getApiServer } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { isEncryptionUnset, plainSecrets } from './encryption-default.ts';
import { getSecuritySetting } from './schema.ts';

interface NodeEncryption extends EncryptionState {
  readonly name: string;
  /** Undefined if the API server is not ready, or does not use the file. */
  readonly load: LoadState | undefined;
}

export interface EncryptionSnapshot {
  /** The reachable control-plane nodes that have joined. */
  readonly nodes: readonly NodeEncryption[];
  /** The number of Secrets in etcd by provider, or why etcd could not be read. Undefined if it was not asked. */
  readonly stored: Readonly<Record<string, number>> | string | undefined;
}

/** `isReady` tells whether a host's API server is ready. Only an encrypted cluster costs more than one probe a node. */
export async function probeEncryption(
  context: Pick<ReadContext<ClusterVars>, 'read' | 'inventory'>,
  controlPlanes: readonly ClusterHost[],
  isReady: (name: string) => boolean,
): Promise<EncryptionSnapshot> {
  const all = await Promise.all(
    controlPlanes.map(async (host): Promise<NodeEncryption> => {
      const { name } = host;
      const state = await context.read(name, encryptionStateProbe());
      const isRunning = usesKeyFile(state) && isReady(name);
      return {
        ...state,
        name,
        load: isRunning ? await context.read(name, loadStateProbe(getApiServer(host))) : undefined,
      };
    }),
  );
  const nodes = all.filter(({ joined }) => joined);
  const via = controlPlanes.find((_host, i) => all[i]?.load !== undefined);
  if (via === undefined) return { nodes, stored: undefined };
  const members = hostSet(context.inventory.filter(({ groups }) => groups.includes('etcd')));
  const probe = storedSecretsProbe({ api: getApiServer(via), externalEtcd: externalEtcd(via.vars, members) });
  return {
    nodes,
    stored: await context.read(via.name, probe).catch((thrown: unknown) => asKonvergeError(thrown).message),
  };
}

type Section = NonNullable<Status['encryption']>;

function getState(nodes: readonly NodeEncryption[]): Section['state'] {
  if (!nodes.some(usesKeyFile)) return nodes.some(({ path }) => path !== undefined) ? 'custom' : 'off';
  return isEncrypted(nodes) ? 'on' : 'changing';
}

/** Returns undefined if no node could be asked. */
export function toEncryptionSection({ nodes, stored }: EncryptionSnapshot): Section | undefined {
  if (nodes.length === 0) return undefined;
  const state = getState(nodes);
  const key = state === 'on' ? nodes[0]?.file?.providers[0] : undefined;
  return {
    state,
    ...omitUndefined({ key, keyCreatedAt: parseKeyTime(key ?? '')?.toISOString() }),
    nodes: nodes.filter(usesKeyFile).map(({ name, file, load }) => ({
      host: name,
      providers: [...(file?.providers ?? [])],
      ...(load !== undefined && { loaded: load === 'loaded' }),
    })),
    ...(typeof stored === 'object' && { secrets: stored }),
  };
}

const warning = (message: string, fix?: string): Finding => createFinding('warning', 'encryption', message, { fix });
const error = (message: string, fix?: string): Finding => createFinding('error', 'encryption', message, { fix });

export function encryptionFindings(snapshot: EncryptionSnapshot, vars: ClusterVars): readonly Finding[] {
  const { nodes } = snapshot;
  if (nodes.length === 0) return [];
  return [
    ...stateFindings(nodes, vars),
    ...nodes.filter(usesKeyFile).flatMap(nodeFindings),
    ...storedFindings(snapshot),
  ];
}

function stateFindings(nodes: readonly NodeEncryption[], vars: ClusterVars): readonly Finding[] {
  const setting = getSecuritySetting(vars, 'encryption');
  const state = getState(nodes);
  const fix = 'npx konverge site';
  if (state === 'changing') return [describeChange(nodes)];
  if (state === 'on')
    return setting === false ? [warning('security.encryption is false, but the Secrets are still encrypted', fix)] : [];
  if (setting === true) return [warning("security.encryption is true, but konverge's keys are not in use", fix)];
  return state === 'off' && isEncryptionUnset(vars) ? [warning(plainSecrets.message, plainSecrets.fix)] : [];
}

function describeChange(nodes: readonly NodeEncryption[]): Finding {
  try {
    mergeProviders(nodes.map((node) => ({ ...node, isActive: usesKeyFile(node), providers: node.file?.providers })));
  } catch (thrown) {
    const { message, details } = asKonvergeError(thrown);
    return error(message, details.fix);
  }
  const isEdited = nodes.some(({ file }) =>
    nodes.some(
      (other) => other.file?.providers.join() === file?.providers.join() && other.file?.sha256 !== file?.sha256,
    ),
  );
  return isEdited
    ? error(`${encryptionFile} differs between the control-plane nodes`, copyFileFix)
    : warning('a change to the encryption of Secrets has not finished', 'npx konverge site');
}

function nodeFindings({ name, file, load }: NodeEncryption): readonly Finding[] {
  const fix = 'npx konverge site';
  const logs = `kubectl -n kube-system logs kube-apiserver-${name}`;
  const findings =
    file === undefined
      ? [error(`${encryptionFile} is missing, so the API server cannot restart`, fix)]
      : [
          ...(file.isPrivate ? [] : [warning(`${encryptionFile} must belong to root and have mode 0600`, fix)]),
          ...(load === 'outdated' ? [error('the API server has not loaded its encryption keys', logs)] : []),
        ];
  return findings.map((finding) => withHost(finding, name));
}

function storedFindings({ nodes, stored = {} }: EncryptionSnapshot): readonly Finding[] {
  if (typeof stored === 'string') return [warning(`the Secrets in etcd could not be checked: ${stored}`)];
  const files = nodes.filter(usesKeyFile).flatMap(({ file }) => file ?? []);
  return Object.entries(stored)
    .filter(([provider]) => files.length > 0 && !files.some(({ providers }) => providers.includes(provider)))
    .map(([provider, count]) =>
      error(
        `no API server can read the Secrets that are stored ${provider === identity ? 'in plain text' : `with ${provider}`}: ${count}`,
        'see "Troubleshooting" in node_modules/konverge/docs/operations/encryption.md',
      ),
    );
}
