import { expect, onTestFinished, test } from 'vitest';
import { findDrainObstacles } from '../../../kube/drain/obstacles.ts';
import type { Probe } from '../../../lib/index.ts';
import { startApiServer } from '../../support/api-server.ts';
import { runOn } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

// A real API server and kubectl. No controller runs, so the test writes the status of pods and budgets.

interface Case {
  /** The kind of the pod's owner. Default: ReplicaSet. */
  readonly owner?: string;
  readonly isController?: boolean;
  readonly spec?: object;
  readonly phase?: string;
  /** The expected, healthy and desired pods of each budget. */
  readonly budgets?: readonly (readonly [number, number, number])[];
  readonly result?: 'problem' | 'note';
}

const closed = [[1, 1, 1]] as const;
const cases: Readonly<Record<string, Case>> = {
  plain: {},
  open: { budgets: [[2, 2, 1]] },
  exhausted: { budgets: [[2, 1, 1]], result: 'note' },
  closed: { budgets: closed, result: 'note' },
  overlapping: {
    budgets: [
      [2, 2, 1],
      [2, 2, 1],
    ],
    result: 'note',
  },
  pending: {
    budgets: [
      [2, 2, 1],
      [2, 2, 1],
    ],
    phase: 'Pending',
  },
  daemon: { budgets: closed, owner: 'DaemonSet' },
  bare: { owner: '', result: 'problem' },
  uncontrolled: { owner: 'ConfigMap', isController: false, result: 'problem' },
  tolerant: { owner: '', spec: { tolerations: [{ operator: 'Exists' }] }, result: 'problem' },
  ending: { owner: '', spec: { restartPolicy: 'Never' } },
  failed: { owner: '', phase: 'Failed' },
};

const ownedBy = (kind: string | undefined, name: string, controller = true) =>
  kind ? [{ apiVersion: 'apps/v1', kind, name, uid: name, controller }] : [];

test('a pod without a controller is a problem, and a budget gives a note', async () => {
  const server = await startApiServer();
  onTestFinished(() => server.stop());
  type ApiObject = { metadata: { name: string; labels?: object; ownerReferences?: object[] }; spec?: object };
  async function create(collection: string, object: ApiObject, status?: object) {
    await server.call('POST', collection, object);
    if (status !== undefined) await server.call('PATCH', `${collection}/${object.metadata.name}/status`, { status });
  }
  await create('/api/v1/nodes', { metadata: { name: 'node' } });
  for (const [name, each] of Object.entries(cases)) {
    const { owner = 'ReplicaSet', phase = 'Running', budgets = [] } = each;
    const labels = { app: name };
    const spec = { nodeName: 'node', containers: [{ name: 'a', image: 'a' }] };
    await create(
      '/api/v1/namespaces/default/pods',
      {
        metadata: { name, labels, ownerReferences: ownedBy(owner, name, each.isController) },
        spec: { ...spec, ...each.spec },
      },
      { phase, conditions: [{ type: 'Ready', status: 'True' }] },
    );
    for (const [i, [expectedPods, currentHealthy, desiredHealthy]] of budgets.entries()) {
      const disruptionsAllowed = Math.max(0, currentHealthy - desiredHealthy);
      await create(
        '/apis/policy/v1/namespaces/default/poddisruptionbudgets',
        {
          metadata: { name: `${name}-${i}` },
          spec: { minAvailable: desiredHealthy, selector: { matchLabels: labels } },
        },
        { observedGeneration: 1, expectedPods, currentHealthy, desiredHealthy, disruptionsAllowed },
      );
    }
  }

  // The stub only gives the real kubectl the test's kubeconfig.
  const { path = [], env = {} } = server.environment();
  const kubectl = `PATH=\${PATH#*:} exec kubectl "$@" --kubeconfig ${server.kubeconfig}`;
  const environment = { env, path: [await stubCommands({ kubectl }), ...path] };
  async function read<State>(probe: Probe<State>): Promise<State> {
    const { code, stdout, stderr } = await runOn('dash', probe.script, environment);
    if (code !== 0) throw new Error(stderr.toString());
    return probe.parse(stdout);
  }
  const api = { address: '127.0.0.1', port: server.port };
  const policy = { deleteUnmanagedPods: false };
  const { problems, notes } = await findDrainObstacles(read, 'node', api, policy);

  const namedIn = (texts: readonly string[]) =>
    Object.keys(cases).filter((name) => texts.join().includes(`default/${name}`));
  const withResult = (result: string) => Object.keys(cases).filter((name) => cases[name]?.result === result);
  expect(namedIn(problems.map(({ message }) => message))).toEqual(withResult('problem'));
  expect(namedIn(notes)).toEqual(withResult('note'));

  expect(notes.filter((note) => note.includes('needs all of its pods'))).toEqual([
    expect.stringContaining('default/closed-0'),
  ]);

  // The API server agrees.
  const evict = (name: string) =>
    server.call('POST', `/api/v1/namespaces/default/pods/${name}/eviction?dryRun=All`, {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { name },
    });
  await expect(evict('closed')).rejects.toThrow('disruption budget');
  await expect(evict('overlapping')).rejects.toThrow('more than one PodDisruptionBudget');
  for (const name of ['open', 'pending']) expect(await evict(name)).toMatchObject({ status: 'Success' });
});
