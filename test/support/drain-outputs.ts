import { gzipSync } from 'node:zlib';

/** Objects and probe outputs for the drains of fake hosts. */

/** Returns the output of a `readsProbe`. */
export const readsOutput = (...bodies: readonly object[]): string =>
  bodies.map((body) => `${JSON.stringify(body)}\n#200 /path\n`).join('');

export const podPageOutput = (items: readonly object[]): string =>
  gzipSync(JSON.stringify({ metadata: {}, items })).toString('base64');

/** `id` is `NAMESPACE/NAME`, and `owner` is `KIND/NAME`. */
export function podObject(id: string, owner = '', spec: object = {}, status: object = {}) {
  const [[namespace, name], [kind, app]] = [id.split('/'), owner.split('/')];
  const ownerReferences = owner === '' ? [] : [{ apiVersion: 'apps/v1', kind, name: app, controller: true }];
  const annotations = kind === 'Node' ? { 'kubernetes.io/config.mirror': id } : {};
  return {
    metadata: { namespace, name, uid: id, annotations, labels: app ? { app } : {}, ownerReferences },
    spec,
    status: { phase: 'Running', ...status },
  };
}

export const debugPod = podObject('default/debug');
export const webPod = podObject('shop/web-1', 'ReplicaSet/web');

/** The budget of `webPod`. */
export const closedBudget = {
  metadata: { namespace: 'shop', name: 'web' },
  spec: { selector: { matchLabels: { app: 'web' } } },
  status: { disruptionsAllowed: 0, expectedPods: 1, desiredHealthy: 1 },
};

/** `cordon` is the output of the probe of that name. */
export function nodeObject(cordon: string) {
  const [unschedulable, lease] = cordon.split('\t');
  const annotations = lease ? { 'konverge/cordoned': lease } : {};
  return { metadata: { name: 'node', annotations }, spec: { unschedulable: unschedulable === 'true' }, status: {} };
}

export const drainOutput = (pods: readonly object[] = [], cordon = '\t'): string =>
  readsOutput(nodeObject(cordon), { items: pods });
