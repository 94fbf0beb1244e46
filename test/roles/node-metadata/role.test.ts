import { describe, expect, test } from 'vitest';
import type { z } from 'zod';
import { fakeHosts, type RunOptions } from '../../../entries/testing.ts';
import { nodeMetadata } from '../../../roles/node-metadata/index.ts';
import { planNode } from '../../../roles/node-metadata/plan.ts';
import { type LiveNode, nodeRecordsProbe, nodesProbe } from '../../../roles/node-metadata/state.ts';
import { controlPlaneTaint, type DesiredNode, type nodeMetadataVars } from '../../../roles/node-metadata/vars.ts';
import {
  apiServerOn,
  inventory,
  kubeadmStateOutput,
  runsProbe,
  runsStateProbe,
} from '../../support/kubernetes-hosts.ts';

const record = (owned: object) => ({ 'konverge/managed': JSON.stringify(owned) });
const gpu = { key: 'dedicated', value: 'gpu', effect: 'NoSchedule' } as const;
const taintText = 'node-role.kubernetes.io/control-plane:NoSchedule';
const liveNode = (fields: Partial<LiveNode>): LiveNode => ({
  name: 'n',
  created: new Date(0),
  taints: [],
  labels: {},
  annotations: {},
  ...fields,
});

describe('planNode', () => {
  const policy = { byDefault: undefined, applyDefault: false, isNew: false };
  test.each<[string, Omit<DesiredNode, 'name'>, Partial<LiveNode>, readonly string[]]>([
    ['nothing is asked', {}, { labels: { a: '1' }, taints: [gpu] }, []],
    ['a label differs', { labels: { a: '' } }, { labels: { a: '1' } }, ['n label a: 1 > ""']],
    [
      'an equal label is adopted',
      { labels: { a: '1' } },
      { labels: { a: '1' } },
      ['n annotation konverge/managed: - > update'],
    ],
    [
      'the last label is removed',
      {},
      { labels: { a: '1', b: '2' }, annotations: record({ labels: ['a'] }) },
      ['n label a: 1 > -'],
    ],
    [
      'an owned label is already gone',
      {},
      { annotations: record({ labels: ['a'] }) },
      ['n annotation konverge/managed: - > update'],
    ],
    [
      'the record is damaged',
      {},
      { labels: { a: '1' }, annotations: { 'konverge/managed': '{"labels":' } },
      ['n annotation konverge/managed: - > update'],
    ],
    [
      'a taint has another value',
      { taints: [gpu] },
      { taints: [{ ...gpu, value: 'db' }] },
      ['n taint: dedicated=db:NoSchedule > dedicated=gpu:NoSchedule'],
    ],
    [
      'a taint changes its effect, next to a foreign one with the same key',
      { taints: [{ key: 'dedicated', effect: 'NoExecute' }] },
      {
        taints: [gpu, { ...gpu, effect: 'PreferNoSchedule' }],
        annotations: record({ taints: ['dedicated:NoSchedule'] }),
      },
      ['n taint that evicts pods: - > dedicated:NoExecute', 'n taint: dedicated=gpu:NoSchedule > -'],
    ],
    [
      'everything is set',
      { taints: [gpu], annotations: { a: 'b' } },
      { taints: [gpu], annotations: { a: 'b', ...record({ annotations: ['a'], taints: ['dedicated:NoSchedule'] }) } },
      [],
    ],
  ])('%s', (_, desired, live, expected) => {
    const { changes, patch } = planNode({ name: 'n', ...desired }, liveNode(live), policy);
    expect(changes.map(({ path, from = '-', to = '-' }) => `${path}: ${from} > ${to}`)).toEqual(expected);
    expect(patch.length > 0).toBe(expected.length > 0);
  });
});

type Vars = z.input<typeof nodeMetadataVars>;

/** Runs the role on one host. The hosts in `down` are unreachable, and without `nodes` there is no cluster. */
async function run(
  vars: Vars,
  nodes: readonly Partial<LiveNode>[] | undefined,
  { on = 'mn01', down = [], ...options }: RunOptions & { on?: string; down?: readonly string[] } = {},
) {
  const rows = (fields: (node: LiveNode) => readonly string[]): string =>
    (nodes ?? [])
      .map(liveNode)
      .map((node) => [node.name, node.created.toISOString(), JSON.stringify(node.taints), ...fields(node)].join('\t'))
      .join('\n');
  const hosts = fakeHosts({
    hosts: inventory,
    answer(name, script) {
      if (down.includes(name)) return undefined;
      const api = apiServerOn(name);
      if (runsProbe(script, nodesProbe(api)))
        return rows((node) => [node.labels, node.annotations].map((map) => JSON.stringify(map)));
      if (runsProbe(script, nodeRecordsProbe(api))) return rows((node) => [node.annotations['konverge/managed'] ?? '']);
      return nodes !== undefined && runsStateProbe(name, script) ? kubeadmStateOutput.controlPlane : '';
    },
  });
  const result = await hosts.run(nodeMetadata(vars), on, options);
  const changes = result.appliedChanges.flatMap((applied) =>
    applied.changes.map(
      ({ path, from, to }) => `${applied.host}: ${path} ${from === undefined ? '+' : '-'}${to ?? from}`,
    ),
  );
  return { changes, notes: result.notes.join('\n') };
}

describe('the control-plane taint', () => {
  const tainted = { taints: [controlPlaneTaint] };
  const recorded = { annotations: record({ controlPlaneTaint: true }) };
  const [added, removed, marked] = [
    `taint +${taintText}`,
    `taint -${taintText}`,
    'annotation konverge/managed +update',
  ];
  test.each<[string, Partial<Vars>, boolean | undefined, Partial<LiveNode>, string | undefined, RegExp]>([
    ['the default with workers', {}, undefined, tainted, undefined, /^$/],
    ['the default without workers', { hasWorkers: false }, undefined, {}, undefined, /^$/],
    ['the first worker is added', {}, undefined, {}, undefined, /can also run on mn01/],
    [
      'an earlier release tainted a cluster without workers',
      { hasWorkers: false },
      undefined,
      tainted,
      undefined,
      /keeps your pods off mn01/,
    ],
    ['an earlier release applied false', {}, false, {}, undefined, /^$/],
    ['an earlier release applied true', {}, true, tainted, undefined, /^$/],
    ['the var becomes false', {}, false, tainted, removed, /^$/],
    ['the var becomes true', {}, true, {}, added, /^$/],
    ['the node has just registered with false', {}, false, { created: new Date() }, marked, /^$/],
    ['false is in effect', {}, false, recorded, undefined, /^$/],
    ['false is deleted', {}, undefined, recorded, added, /^$/],
    ['true is deleted without workers', { hasWorkers: false }, undefined, { ...tainted, ...recorded }, removed, /^$/],
    ['the last worker leaves', { hasWorkers: false, applyDefaultTaint: true }, undefined, tainted, removed, /^$/],
  ])('%s', async (_, vars, taintControlPlane, live, change, note) => {
    const result = await run({ ...vars, nodes: [{ name: 'mn01', taintControlPlane }, { name: 'wn01' }] }, [
      { name: 'mn01', ...live },
      { name: 'wn01' },
    ]);
    expect(result).toEqual({
      changes: change === undefined ? [] : [`mn01: mn01 ${change}`],
      notes: expect.stringMatching(note),
    });
  });
});

describe('the role', () => {
  const vars = { nodes: [{ name: 'wn01', labels: { a: '1' }, taints: [gpu] }] };
  const joined = [{ name: 'wn01', taints: [gpu] }];

  test.each([
    ['on the first healthy control-plane node', {}, { on: 'mn02', down: ['mn01'] }, ['mn02: wn01 label a +1']],
    ['on no other host', {}, { on: 'mn02' }, []],
    [
      'from a worker, if the play has no control-plane node',
      { runOn: ['wn01'] },
      { on: 'wn01' },
      ['mn01: wn01 label a +1'],
    ],
    [
      'on the next host after a failed one',
      { runOn: ['mn03', 'wn01'] },
      { on: 'wn01', failedHosts: ['mn03'] },
      ['mn01: wn01 label a +1'],
    ],
  ])('acts %s', async (_, more, options, expected) => {
    expect((await run({ ...vars, ...more }, joined, options)).changes).toEqual(expected);
  });

  test('leaves Nodes outside the vars alone, and skips a host without a Node', async () => {
    const other = { name: 'wn02', labels: { a: '1' }, annotations: record({ labels: ['a'] }) };
    expect((await run(vars, [other])).changes).toEqual([]);
    expect((await run({ nodes: [{ name: 'wn02' }] }, [other])).changes).toEqual(['mn01: wn02 label a -1']);
  });

  test.each([[undefined], [[]]])(
    '--check predicts for a new host what the run does after the join (%j)',
    async (nodes) => {
      expect((await run(vars, nodes, { check: true })).changes).toEqual((await run(vars, joined)).changes);
    },
  );

  test('--check predicts nothing for a failed host, or for a new cluster without these vars', async () => {
    expect((await run(vars, [], { check: true, failedHosts: ['wn01'] })).changes).toEqual([]);
    expect((await run({ nodes: [{ name: 'mn01' }] }, undefined, { check: true })).changes).toEqual([]);
    expect((await run({ nodes: [{ name: 'mn01' }] }, [], { check: true })).changes).toEqual([]);
  });

  test('fails without an API server', async () => {
    await expect(run(vars, undefined)).rejects.toMatchObject({ code: 'Refused' });
  });
});
