import type { Context, Resource } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';
import { controlPlaneTarget, hostApiServer } from '../control-plane/nodes.ts';
import type { ExternalEtcd } from '../kubeadm/settings.ts';
import { formatConfig, identity, type Keys } from './config.ts';
import { waitForKeysLoaded, waitForOnlyKnownServers } from './loaded.ts';
import type { ControlPlaneNode } from './nodes.ts';
import { type KeyChange, planKeyChanges } from './plan.ts';
import { keyFile, keyFileKind, waitForScheduledBackup } from './state.ts';
import { rewrittenSecrets } from './stored-secrets.ts';

export interface KeySettings {
  readonly controlPlaneGroup: string;
  readonly apiPort: number;
  readonly externalEtcd?: ExternalEtcd | undefined;
}

type Nodes = readonly ControlPlaneNode[];

/** The lines name no key, because a new key is generated only by the run that stores it. */
const descriptions = {
  key: {
    add: 'accept Secrets that are encrypted with the newest key',
    use: 'encrypt Secrets with the newest key',
    drop: 'accept only Secrets that are encrypted with the newest key',
  },
  identity: { add: 'accept Secrets in plain text', use: 'store Secrets in plain text', drop: 'remove the keys' },
} as const;

/** Writes the file on every node. Returns the nodes as they then are, also under `--check`. */
export async function writeKeys(
  { check }: Context,
  nodes: Nodes,
  { action, providers }: KeyChange,
  keys: Keys,
  target?: string,
): Promise<Nodes> {
  const change = descriptions[target === identity ? 'identity' : 'key'][action];
  const content = formatConfig({ providers, keys });
  const resource = check ? planned(keyFileKind, action, [{ path: change }]) : keyFile(action, change, content);
  for (const node of nodes) if (node.providers?.join() !== providers.join()) await node.handle.ensure(resource);
  return nodes.map((node) => ({ ...node, providers }));
}

async function ensureOnAll(nodes: Nodes, resource: (node: ControlPlaneNode) => Resource<unknown>): Promise<void> {
  // In turn, which takes no longer: the API servers reload on their own schedules.
  for (const node of nodes) await node.handle.ensure(resource(node));
}

/**
 * Leaves every Secret stored with `target`, and no other provider. No API server writes with a provider before all can
 * read with it, and none loses a provider before etcd holds no Secret that needs it.
 */
export async function changeKeys(
  context: Context,
  settings: KeySettings,
  { nodes: initial, keys }: { readonly nodes: Nodes; readonly keys: Keys },
  target: string,
): Promise<void> {
  let nodes = initial;
  for (const step of planKeyChanges(nodes, target)) {
    // After an interrupted `drop`, only some nodes still have the previous providers.
    const via = nodes.reduce((a, b) => ((b.providers?.length ?? 0) > (a.providers?.length ?? 0) ? b : a));
    const api = controlPlaneTarget(via.handle, settings);
    await via.handle.ensure(waitForOnlyKnownServers(nodes.length, api));
    if (step.action !== 'add') {
      const active = nodes.filter(({ isActive }) => isActive);
      await ensureOnAll(active, ({ name, handle }) => waitForKeysLoaded(name, hostApiServer(handle.host, settings)));
    }
    if (step.action === 'drop') {
      await via.handle.ensure(rewrittenSecrets({ api, externalEtcd: settings.externalEtcd }, target));
      await ensureOnAll(nodes, waitForScheduledBackup);
    }
    nodes = await writeKeys(context, nodes, step, keys, target);
  }
}
