import { type Context, type HostHandle, type Probe, refused, reveal, type Secret } from '../../lib/index.ts';
import { actingNode, listControlPlanes } from '../control-plane/nodes.ts';
import { queryHosts } from '../query-hosts.ts';
import { encryptionFile, type Keys, parseConfig } from './config.ts';
import { copyFileFix, type NodeProviders } from './plan.ts';
import { type EncryptionState, keyFileProbe, usesKeyFile } from './state.ts';

export interface ControlPlaneNode extends NodeProviders {
  readonly handle: HostHandle;
  readonly state: EncryptionState;
}

export interface ControlPlane {
  /** The reachable nodes that have joined the cluster. */
  readonly nodes: readonly ControlPlaneNode[];
  /** The reachable hosts that have not. They get the keys when they join. */
  readonly newHosts: readonly ControlPlaneNode[];
  readonly unreachable: readonly string[];
}

interface Selection {
  readonly controlPlaneGroup: string;
  /** The control-plane nodes that `--limit` leaves out. */
  readonly excluded?: readonly string[];
}

/** Whether this host acts for all: it is the first control-plane node that takes part in the run. */
export async function isCoordinator(context: Context, { controlPlaneGroup, excluded }: Selection): Promise<boolean> {
  const isSelected = (name: string): boolean => excluded?.includes(name) !== true;
  return (await actingNode(context, controlPlaneGroup, { isSelected }))?.host.name === context.host.name;
}

export async function readControlPlane(
  context: Context,
  group: string,
  probe: Probe<EncryptionState>,
): Promise<ControlPlane> {
  const results = await queryHosts(context, listControlPlanes(context.inventory, group), (host) => host.read(probe));
  const reached = results.flatMap(({ host: { name }, reach: handle, answer: state }) =>
    handle && state ? [{ name, handle, state, isActive: usesKeyFile(state), providers: state.file?.providers }] : [],
  );
  return {
    nodes: reached.filter(({ state }) => state.joined),
    newHosts: reached.filter(({ state }) => !state.joined),
    unreachable: results.flatMap(({ host, answer }) => (answer === undefined ? [host.name] : [])),
  };
}

/** @throws Refused unless this run can change every control-plane node */
export function assertAllNodes(selection: Selection, { nodes, unreachable }: ControlPlane): void {
  const rule = 'the encryption of Secrets changes on all control-plane nodes together';
  if (unreachable.length > 0) {
    throw refused(`${rule}, but ${unreachable.join(', ')} cannot be reached`, {
      fix: "make the host reachable; if it is lost, set `state: 'leaving'` in hosts.ts and run npx konverge remove",
    });
  }
  const excluded = nodes.map(({ name }) => name).filter((name) => selection.excluded?.includes(name));
  if (excluded.length === 0) return;
  throw refused(`${rule}, but --limit excludes ${excluded.join(', ')}`, {
    fix: 'run again without --limit, or with all control-plane nodes in it',
  });
}

/** @throws Refused if the API server of this node uses another file than konverge's */
export function assertNoOtherConfig(name: string, path: string | undefined): void {
  if (path === undefined || path === encryptionFile) return;
  throw refused(`the API server of ${name} has its own encryption configuration, ${path}`, {
    fix: 'keep it and remove security.encryption, or decrypt the Secrets with it first: see node_modules/konverge/docs/operations/encryption.md',
  });
}

/** Reads the keys of all nodes. @throws Refused if a file was edited, or two keys have the same name */
export async function readKeys(nodes: readonly ControlPlaneNode[]): Promise<Keys> {
  const keys = new Map<string, Secret<string>>();
  for (const { name, handle, providers } of nodes) {
    if (providers === undefined) continue;
    const text = await handle.read(keyFileProbe);
    const config = text && parseConfig(reveal(text));
    if (config === undefined) {
      throw refused(`${encryptionFile} on ${name} was edited or is damaged`, {
        fix: 'replace it with the file of another control-plane node, or with encryption.yaml from the newest backup',
      });
    }
    for (const [key, value] of config.keys) {
      if (reveal(keys.get(key) ?? value) !== reveal(value))
        throw refused(`the encryption keys differ: ${key} has another value on ${name}`, { fix: copyFileFix });
      keys.set(key, value);
    }
  }
  return keys;
}
