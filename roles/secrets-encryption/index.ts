import { z } from 'zod';
import { checkHostInGroup } from '../../kube/control-plane/nodes.ts';
import { changeKeys, writeKeys } from '../../kube/encryption/change-keys.ts';
import {
  encryptionFile,
  generateKey,
  identity,
  type Keys,
  listKeyNames,
  orderProviders,
  type Providers,
} from '../../kube/encryption/config.ts';
import {
  assertAllNodes,
  assertNoOtherConfig,
  type ControlPlane,
  type ControlPlaneNode,
  isCoordinator,
  readControlPlane,
  readKeys,
} from '../../kube/encryption/nodes.ts';
import { isRotating, mergeProviders } from '../../kube/encryption/plan.ts';
import { encryptionStateProbe, isEncrypted, privateKeyFile } from '../../kube/encryption/state.ts';
import { clusterShape, externalEtcdSchema } from '../../kube/kubeadm/settings.ts';
import { absent, type Context, defineRole, refused } from '../../lib/index.ts';

const secretsEncryptionVars = z.strictObject({
  step: z
    .enum(['prepare', 'finish', 'rotate'])
    .describe('prepare runs before nodes join, finish after control-plane-config; rotate replaces the key'),
  enabled: z.boolean().describe('true encrypts the Secrets, false decrypts them'),
  excluded: z.array(z.string()).default([]).describe('control-plane nodes that --limit leaves out'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
  externalEtcd: externalEtcdSchema.optional().describe('connection settings for external etcd'),
});

type Vars = z.output<typeof secretsEncryptionVars>;
type Step = (context: Context, vars: Vars, cluster: ControlPlane) => Promise<void>;

/**
 * Encrypts or decrypts the Secrets in etcd, or rotates their key. Run it on all control-plane nodes with `anyErrorsFatal`:
 * the first one acts for all. Its progress follows from the key files, so an interrupted run can be repeated.
 */
export const secretsEncryption = defineRole({
  name: 'secrets-encryption',
  vars: secretsEncryptionVars,
  refuse: ({ controlPlaneGroup, step, enabled }, host) => [
    ...checkHostInGroup(controlPlaneGroup, host),
    ...(step === 'rotate' && !enabled ? [{ message: 'the encryption of Secrets is off', fix: enableFix }] : []),
  ],
  async run(context, vars) {
    if (!(await isCoordinator(context, vars))) return;
    const cluster = await readControlPlane(context, vars.controlPlaneGroup, encryptionStateProbe());
    if (vars.enabled) for (const { name, state } of cluster.nodes) assertNoOtherConfig(name, state.path);
    const steps = vars.enabled ? { prepare: distribute, finish: encrypt } : { prepare: decrypt, finish: deleteFiles };
    await { ...steps, rotate }[vars.step](context, vars, cluster);
  },
});

const enableFix = 'set security.encryption: true, and run npx konverge site without --limit or --tags';

/** Returns the newest key, which is generated if there is none or `isNew` is set. */
function selectKey(providers: Providers, keys: Keys, isNew = false): { readonly target: string; readonly keys: Keys } {
  const [newest] = listKeyNames(providers);
  if (newest !== undefined && !isNew) return { target: newest, keys };
  const key = generateKey(providers);
  return { target: key[0], keys: new Map([...keys, key]) };
}

/** Gives every node the file before its API server gets the flag. What Secrets are written with does not change. */
const distribute: Step = async (context, vars, cluster) => {
  const { nodes } = cluster;
  const exposed = nodes.filter(({ name, state }) => state.file?.isPrivate === false && !vars.excluded.includes(name));
  for (const { handle } of exposed) await handle.ensure(privateKeyFile());
  if (isEncrypted(nodes.map(({ state }) => state))) return;
  assertAllNodes(vars, cluster);
  const known = await readKeys(nodes);
  const [writer = identity, ...readers] = mergeProviders(nodes);
  if (!needsDistribution(nodes)) return;
  const { target, keys } = selectKey([writer, ...readers], known);
  await writeKeys(context, nodes, { action: 'add', providers: orderProviders(writer, [...readers, target]) }, keys);
};

const needsDistribution = (nodes: readonly ControlPlaneNode[]): boolean =>
  nodes.some(({ isActive, providers }) => !isActive || providers === undefined);

const encrypt: Step = async (context, vars, cluster) => {
  if (isEncrypted(cluster.nodes.map(({ state }) => state))) return;
  assertAllNodes(vars, cluster);
  const known = await readKeys(cluster.nodes);
  const providers = mergeProviders(cluster.nodes);
  const { target, keys } = selectKey(providers, known);
  if (!context.check) assertAllActive(cluster);
  const nodes = context.check ? predictNodes(vars, cluster, [...providers, target]) : cluster.nodes;
  await changeKeys(context, vars, { nodes, keys }, target);
  if (!context.check) context.note('all Secrets are encrypted: run npx konverge backup, so that a backup has the key');
};

/** For `--check`: returns the nodes as the earlier plays would leave them. */
function predictNodes(
  { excluded }: Vars,
  { nodes, newHosts }: ControlPlane,
  [writer = identity, ...readers]: Providers,
): readonly ControlPlaneNode[] {
  const distributed = needsDistribution(nodes) ? orderProviders(writer, readers) : undefined;
  const joining = newHosts.filter(({ name }) => !excluded.includes(name));
  return [...nodes, ...joining].map((node) => ({
    ...node,
    isActive: true,
    providers: distributed ?? (node.state.joined ? node : nodes[0])?.providers,
  }));
}

function assertAllActive({ nodes }: ControlPlane): void {
  const inactive = nodes.filter(({ isActive }) => !isActive).map(({ name }) => name);
  if (nodes.length === 0) throw refused('no control-plane node has joined a cluster', { fix: enableFix });
  if (inactive.length === 0) return;
  throw refused(`the API server of ${inactive.join(', ')} does not use the encryption keys yet`, { fix: enableFix });
}

const rotate: Step = async (context, vars, cluster) => {
  assertAllNodes(vars, cluster);
  assertAllActive(cluster);
  const { nodes } = cluster;
  const known = await readKeys(nodes);
  const providers = mergeProviders(nodes);
  if (isRotating(providers)) context.note('resuming the interrupted rotation');
  const { target, keys } = selectKey(providers, known, !isRotating(providers));
  await changeKeys(context, vars, { nodes, keys }, target);
  if (!context.check) context.note(`all Secrets are encrypted with ${target}: run npx konverge backup`);
};

/** Leaves a file without keys, which tells control-plane-config that it may remove the flag. */
const decrypt: Step = async (context, vars, cluster) => {
  const { nodes } = cluster;
  if (!nodes.some(({ isActive }) => isActive)) return;
  assertAllNodes(vars, cluster);
  await changeKeys(context, vars, { nodes, keys: await readKeys(nodes) }, identity);
};

const deleteFiles: Step = async (context, vars, cluster) => {
  const { nodes } = cluster;
  const isInUse = nodes.some(({ isActive }) => isActive);
  if (!isInUse && nodes.every(({ providers }) => providers === undefined)) return;
  assertAllNodes(vars, cluster);
  if (isInUse && !context.check) {
    throw refused('an API server still uses the encryption configuration', {
      fix: 'run npx konverge site without --limit or --tags',
    });
  }
  for (const { handle } of nodes) await handle.ensure(absent(encryptionFile));
};
