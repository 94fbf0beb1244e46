import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { fakeHosts, type RunOptions, type RunResult } from '../../../entries/testing.ts';
import type { KubeadmState } from '../../../kube/kubeadm/state.ts';
import { secret, type Writer } from '../../../lib/index.ts';
import { decideInit, type InitState } from '../../../roles/kubeadm-init/decide-init.ts';
import { kubeadmInit } from '../../../roles/kubeadm-init/index.ts';
import { initializedCluster } from '../../../roles/kubeadm-init/init-resource.ts';
import { clusterInput, clusterSettings } from '../../support/cluster-settings.ts';
import { answerBeforeChanges, inventory, kubeadmStateOutput, stateOutputs } from '../../support/kubernetes-hosts.ts';
import { noPriorChanges, runOn, shells } from '../../support/resource-harness.ts';
import { kubeVipManifest } from '../../support/static-pod-manifests.ts';
import { createFileTree, rebaseScript, recordCalls, stubCommands } from '../../support/stub-commands.ts';

const clean: KubeadmState = {
  files: new Set(),
  etcdData: undefined,
  ca: undefined,
  server: undefined,
  kubelet: 'stopped',
  api: undefined,
  configured: false,
  node: undefined,
  initUnfinished: false,
  resetUnfinished: false,
};
const running: KubeadmState = { ...clean, files: new Set(['x']), etcdData: 9, api: 'ready', configured: true };
const complete = new Set(
  kubeadmStateOutput.controlPlane
    .split('\n')
    .flatMap((line) => (line.startsWith('file ') ? [line.slice('file '.length)] : [])),
);
const certs = new Set(['/etc/kubernetes/pki/apiserver.crt', '/etc/kubernetes/pki/ca.crt']);

const baseState: InitState = {
  name: 'mn01',
  local: clean,
  others: [
    { name: 'mn02', state: clean },
    { name: 'mn03', state: clean },
  ],
  assumeNoCluster: [],
  endpoint: 'k8s-api.example:8443',
  endpointState: 'open',
  externalEtcdHasCluster: undefined,
};
const mn02 = (state: KubeadmState | undefined): Pick<InitState, 'others'> => ({ others: [{ name: 'mn02', state }] });

test.each<[string, Partial<InitState>, string]>([
  ['all clean', {}, 'init'],
  ['a CA supplied by the operator', { local: { ...clean, files: new Set(['/etc/kubernetes/pki/ca.crt']) } }, 'init'],
  ['this node has the cluster', { local: running }, 'nothing'],
  ['wiped, the others have the cluster', mn02(running), 'nothing'],
  [
    'wiped, and one of the others is unreachable',
    {
      others: [
        { name: 'mn02', state: undefined },
        { name: 'mn03', state: running },
      ],
    },
    'nothing',
  ],
  ['another node is unreachable', mn02(undefined), 'refuse'],
  ['another node is unreachable, known to be empty', { ...mn02(undefined), assumeNoCluster: ['mn02'] }, 'init'],
  ['another node holds a cluster that is down', mn02({ ...running, api: 'failing' }), 'refuse'],
  ['init interrupted on another node', mn02({ ...running, api: 'failing', initUnfinished: true }), 'nothing'],
  ['another node is partly joined', mn02({ ...clean, files: certs }), 'init'],
  ['another cluster responds at the endpoint', { endpointState: 'api' }, 'refuse'],
  ['interrupted in certs', { local: { ...clean, files: certs, initUnfinished: true } }, 'reset-and-init'],
  ['manual init interrupted in certs', { local: { ...clean, files: certs } }, 'reset-and-init'],
  ['interrupted before anything', { local: { ...clean, initUnfinished: true } }, 'init'],
  [
    'interrupted while etcd came up',
    { local: { ...clean, files: complete, etcdData: 9, api: 'failing', initUnfinished: true } },
    'resume',
  ],
  ['interrupted before upload-config', { local: { ...running, configured: false } }, 'resume'],
  ['interrupted before the addons', { local: { ...running, initUnfinished: true } }, 'resume'],
  [
    'a finished cluster that is only booting',
    { local: { ...clean, files: complete, etcdData: 9, api: 'failing' } },
    'wait',
  ],
  ['etcd data without anything else', { local: { ...clean, etcdData: 9 } }, 'refuse'],
  ['reset interrupted here', { local: { ...clean, etcdData: 9, resetUnfinished: true } }, 'reset-and-init'],
  [
    'reset interrupted here, little was left',
    { local: { ...clean, files: certs, resetUnfinished: true } },
    'reset-and-init',
  ],
])('decideInit: %s', (_, overrides, action) => {
  expect(decideInit({ ...baseState, ...overrides })).toMatchObject({ action });
});

const down: KubeadmState = { ...running, files: complete, api: 'failing', configured: false };

test.each<[string, Partial<InitState>, string]>([
  ['the only survivor', { local: down, ...mn02(undefined) }, 'mn01 belongs to a cluster that is down'],
  ['a new host beside a node whose disk is not mounted', mn02({ ...down, etcdData: undefined }), 'mn02 belongs to'],
  ['a node without its data', { local: { ...down, etcdData: undefined } }, 'does not have the data'],
  ['a node whose etcd has started empty', { local: { ...down, api: 'ready' } }, 'does not have the data'],
])('decideInit refuses %s, and does not offer a new cluster', (_, overrides, reason) => {
  expect(decideInit({ ...baseState, ...overrides })).toEqual({
    action: 'refuse',
    reason: expect.stringContaining(reason),
    fix: expect.not.stringMatching(/reset|assumeNoCluster/),
  });
});

const manifest = '/etc/kubernetes/manifests/etcd.yaml';
const withoutEtcd = new Set([...complete].filter((path) => path !== manifest));
const empty = { externalEtcdHasCluster: false };
const populated = { externalEtcdHasCluster: true };

test.each<[string, Partial<InitState>, string]>([
  ['all clean, etcd empty', empty, 'init'],
  ['all clean, etcd holds a cluster', populated, 'refuse'],
  ['this node has the cluster', { ...populated, local: running }, 'nothing'],
  ['wiped, the others have the cluster', { ...populated, ...mn02(running) }, 'nothing'],
  ['another node is unreachable', { ...empty, ...mn02(undefined) }, 'refuse'],
  [
    'another node is a control plane that is down',
    { ...populated, ...mn02({ ...clean, files: withoutEtcd, api: 'failing' }) },
    'refuse',
  ],
  ['another node is partly joined', { ...empty, ...mn02({ ...clean, files: certs }) }, 'init'],
  ['local etcd data is ignored', { ...empty, local: { ...clean, etcdData: 9 } }, 'init'],
  ['interrupted in certs', { ...empty, local: { ...clean, files: certs, initUnfinished: true } }, 'reset-and-init'],
  ['interrupted before anything', { ...empty, local: { ...clean, initUnfinished: true } }, 'init'],
  [
    'interrupted once etcd had keys',
    { ...populated, local: { ...clean, files: withoutEtcd, api: 'failing', initUnfinished: true } },
    'resume',
  ],
  ['interrupted before the addons', { ...populated, local: { ...running, initUnfinished: true } }, 'resume'],
  ['only booting', { ...populated, local: { ...clean, files: withoutEtcd, api: 'failing' } }, 'wait'],
  ['a complete node with empty etcd', { ...empty, local: { ...clean, files: withoutEtcd, api: 'failing' } }, 'refuse'],
  ['reset interrupted here', { ...empty, local: { ...clean, files: certs, resetUnfinished: true } }, 'reset-and-init'],
  [
    'reset interrupted here, and etcd holds a cluster',
    { ...populated, local: { ...clean, files: withoutEtcd, resetUnfinished: true } },
    'refuse',
  ],
])('decideInit with external etcd: %s', (_, overrides, action) => {
  expect(decideInit({ ...baseState, ...overrides })).toMatchObject({ action });
});

/** The endpoint is open and passes its check, and no static pod is damaged. */
const usualOutputs = { 'endpoint-state': 'open', 'endpoint-failure': '', 'static-pod-damage': '', 'static-pods': '' };

interface Scenario extends RunOptions {
  readonly hosts: Readonly<Record<string, string>>;
  readonly endpoint?: string;
}

async function run(on: string, { hosts, endpoint = 'open', ...options }: Scenario, vars = {}): Promise<RunResult> {
  const cluster = fakeHosts({
    hosts: inventory,
    answer: answerBeforeChanges(
      { ...usualOutputs, ...stateOutputs((name) => hosts[name]), 'endpoint-state': endpoint },
      inventory.map(({ name }) => name).filter((name) => hosts[name] === undefined),
    ),
  });
  return cluster.run(kubeadmInit({ ...clusterInput(), ...vars }), on, options);
}

const allClean = { mn01: '', mn02: '', mn03: '' };
const initSteps = [
  'mn01: gate k8s-api.example:8443 accepts connections',
  'mn01: kubeadm-init mn01',
  'mn01: gate the API server of mn01 is ready',
  'mn01: gate the API is ready at k8s-api.example:8443',
];

describe('kubeadm-init', () => {
  test('starts the cluster on the first control plane, and on no other', async () => {
    expect((await run('mn01', { hosts: allClean })).said()).toEqual(initSteps);
    expect((await run('mn02', { hosts: allClean })).said()).toEqual([]);
    expect(
      (await run('mn02', { hosts: allClean, failedHosts: ['mn01'] }, { assumeNoCluster: ['mn01'] })).said()[1],
    ).toBe('mn02: kubeadm-init mn02');
  });

  test('writes a pod that serves the endpoint first, and does not expect the endpoint before that pod runs', async () => {
    const vars = { endpointMode: 'external', staticPods: { 'vip.yaml': kubeVipManifest() } };
    expect((await run('mn01', { hosts: allClean }, vars)).said()).toEqual([
      'mn01: static-pod vip.yaml for kubeadm init',
      ...initSteps.slice(1, 3),
      'mn01: static-pod vip.yaml',
      initSteps[3],
    ]);
  });

  test('passes a random, short-lived token on stdin only', async () => {
    const token = async (): Promise<string> => {
      const { appliedChanges, notes } = await run('mn01', { hosts: allClean });
      const [ran] = appliedChanges[1]?.ran ?? [];
      const value = /token: ([0-9a-f]{6}\.[0-9a-f]{16})\n/.exec(ran?.stdin ?? '')?.[1] ?? '';
      expect(value).not.toBe('');
      expect(ran?.stdin).toContain('ttl: 15m0s');
      expect(
        JSON.stringify([
          appliedChanges.map((change) => [change.name, change.changes, change.ran.map((script) => script.text)]),
          notes,
        ]),
      ).not.toContain(value);
      return value;
    };
    expect(await token()).not.toBe(await token());
  });

  test('says that no cluster exists only with --check, where that stays true', async () => {
    expect((await run('mn01', { hosts: allClean })).notes).toEqual([]);
    expect((await run('mn01', { hosts: allClean, check: true })).notes).toContain('init: no cluster exists yet');
  });

  test('does nothing on a wiped first node if the others have the cluster', async () => {
    const hosts = { mn01: '', mn02: kubeadmStateOutput.controlPlane, mn03: kubeadmStateOutput.controlPlane };
    expect((await run('mn01', { hosts })).said()).toEqual([]);
  });

  test('refuses while a node is unreachable, unless it is in assumeNoCluster', async () => {
    await expect(run('mn01', { hosts: { mn01: '', mn02: '' } })).rejects.toThrow(/unreachable mn03/);
    const result = await run('mn01', { hosts: { mn01: '', mn02: '' } }, { assumeNoCluster: ['mn03'] });
    expect(result.said()).toEqual(initSteps);
  });

  test('resumes an interrupted init that has etcd data, without a reset', async () => {
    const hosts = { ...allClean, mn01: `${kubeadmStateOutput.controlPlane}\nunfinished init` };
    const result = await run('mn01', { hosts });
    expect(result.said()).toEqual(initSteps);
    const calls = await recordCalls(result.appliedChanges[1]?.ran[0]?.text, { kubeadm: '', kubectl: '' });
    expect(calls.match(/(?<=--skip-phases ).*/g)).toEqual([
      expect.stringMatching(/^preflight,control-plane,/),
      'preflight,etcd',
    ]);
    expect(result.notes).toEqual([expect.stringMatching(/^resume: .*interrupted/)]);
  });

  test('resets an init that was interrupted before etcd started', async () => {
    const result = await run('mn01', { hosts: { ...allClean, mn01: kubeadmStateOutput.some } });
    expect(result.said()).toEqual([initSteps[0], 'mn01: kubeadm-reset mn01', ...initSteps.slice(1)]);
    const calls = await recordCalls(result.appliedChanges[2]?.ran[0]?.text, { kubeadm: '', kubectl: '' });
    expect(calls.match(/(?<=--skip-phases ).*/g)).toEqual([expect.stringMatching(/^control-plane,/), 'preflight,etcd']);
  });

  test('resumes an interrupted init on its own node, even if that is not the first', async () => {
    const hosts = { ...allClean, mn02: `${kubeadmStateOutput.controlPlane}\nunfinished init` };
    expect((await run('mn01', { hosts })).said()).toEqual([]);
    expect((await run('mn02', { hosts })).said()[1]).toBe('mn02: kubeadm-init mn02');
  });

  test('waits for a booting cluster, and plans nothing for it under --check', async () => {
    const booting = kubeadmStateOutput.controlPlane.replace('api ready\nconfigured', 'api failing');
    let hasWaited = false;
    const singleNode = inventory.slice(0, 1);
    const waited = fakeHosts({
      hosts: singleNode,
      answer: answerBeforeChanges({
        ...usualOutputs,
        ...stateOutputs(() => (hasWaited ? kubeadmStateOutput.controlPlane : booting)),
      }),
      reply() {
        hasWaited = true;
        return '';
      },
    });
    await waited.run(kubeadmInit(clusterInput()), 'mn01');
    expect(waited.said()).toContain('mn01: gate the API server of mn01 is ready');
    const checked = await run('mn01', { hosts: { ...allClean, mn01: booting }, check: true });
    expect(checked.said()).toEqual([]);
  });

  test('plans the init under --check', async () => {
    const result = await run('mn01', { hosts: allClean, check: true });
    expect(result.said()).toEqual(['mn01: kubeadm-init mn01']);
    expect(result.appliedChanges[0]?.changes).toEqual([{ path: 'cluster', to: 'initialize at k8s-api.example:8443' }]);
  });

  test('one control plane that is its own endpoint needs no load balancer', async () => {
    const result = await run('mn01', { hosts: allClean }, { endpoint: '10.0.0.11', endpointPort: 6443 });
    expect(result.said()[0]).toBe('mn01: kubeadm-init mn01');
  });

  describe('with external etcd', () => {
    const external = {
      endpoints: ['https://10.0.0.51:2379'],
      caFile: '/etc/x/ca.crt',
      certFile: '/etc/x/client.crt',
      keyFile: '/etc/x/client.key',
    };
    const runWithExternalEtcd = (etcdOutput: string, options: RunOptions = {}): Promise<RunResult> => {
      const cluster = fakeHosts({
        hosts: inventory,
        answer: answerBeforeChanges({ ...usualOutputs, ...stateOutputs(''), 'etcd-has-cluster': etcdOutput }),
      });
      return cluster.run(kubeadmInit(clusterInput({ etcd: { external } })), 'mn01', options);
    };

    test('initializes if etcd is empty, and configures its endpoints', async () => {
      const result = await runWithExternalEtcd('empty');
      expect(result.said()).toEqual(initSteps);
      expect(result.appliedChanges[1]?.ran[0]?.stdin).toContain('keyFile: /etc/x/client.key');
      expect(result.appliedChanges[1]?.ran[0]?.stdin).not.toContain('local:');
    });

    test('refuses if etcd holds a cluster that no node belongs to', async () => {
      await expect(runWithExternalEtcd('held')).rejects.toMatchObject({
        code: 'Refused',
        message: expect.stringContaining('etcd already holds a cluster'),
        details: { fix: expect.stringContaining('etcdctl del --prefix /registry') },
      });
    });

    test('needs a client certificate, except under --check', async () => {
      await expect(runWithExternalEtcd('unknown')).rejects.toThrow('client certificate for external etcd');
      const result = await runWithExternalEtcd('unknown', { check: true });
      expect(result.said()).toEqual(['mn01: kubeadm-init mn01']);
    });
  });

  test('rejects an unknown assumeNoCluster entry and a worker', () => {
    const [mn01] = inventory;
    const worker = inventory[3];
    if (mn01 === undefined || worker === undefined) throw new Error('no host');
    expect(() => kubeadmInit({ ...clusterInput(), assumeNoCluster: ['mn09'] }).prepare(mn01, inventory)).toThrow(
      /mn09/,
    );
    expect(() => kubeadmInit(clusterInput()).prepare(worker, inventory)).toThrow(/not in the group/);
  });
});

describe.each(shells)('the init script (%s)', (shell) => {
  const machine = { name: 'mn01', address: '10.0.0.11' };
  const apply = async (kubeadm: string) => {
    const root = await createFileTree({ 'run/konverge-init.dead/config.yaml': 'left by a killed run' });
    const path = [await stubCommands({ kubeadm, kubectl: 'exit 0' })];
    const resource = initializedCluster(machine, clusterSettings(), secret({ text: 'the configuration\n' }), false);
    const results: Awaited<ReturnType<typeof runOn>>[] = [];
    const writer: Writer = {
      host: 'mn01',
      async run(script, { stdin = '' } = {}) {
        const result = await runOn(
          shell,
          rebaseScript(root, script),
          { path, env: { ROOT: root } },
          Buffer.isBuffer(stdin) ? stdin : '',
        );
        results.push(result);
        return result;
      },
      upload: () => Promise.resolve(),
    };
    await resource.apply(writer, clean, noPriorChanges);
    return { root, result: results[0] };
  };

  test('passes the configuration in a private file and removes it', async () => {
    const { root, result } = await apply(
      `cp "$3" "$ROOT/seen"; stat -c %a "$(dirname "$3")" >"$ROOT/mode"; [ -e "$ROOT/etc/kubernetes/konverge/init.unfinished" ] || exit 9`,
    );
    expect(result?.code).toBe(0);
    expect(readFileSync(`${root}/seen`, 'utf8')).toBe('the configuration\n');
    expect(readFileSync(`${root}/mode`, 'utf8')).toBe('700\n');
    expect(readdirSync(`${root}/run`)).toEqual([]);
    expect(existsSync(`${root}/etc/kubernetes/konverge/init.unfinished`)).toBe(false);
  });

  test('fails on an unknown field before init starts', async () => {
    const { root, result } = await apply(`case "$*" in
  'config validate --help') echo 'Usage: kubeadm config validate [flags]' ;;
  'config validate --config '*) echo 'strict decoding error: unknown field "cgroupDrvier"'; exit 1 ;;
  *) exit 9 ;;
esac`);
    expect([result?.code, result?.stderr.toString()]).toEqual([
      65,
      'strict decoding error: unknown field "cgroupDrvier"\n',
    ]);
    expect(existsSync(`${root}/etc/kubernetes/konverge/init.unfinished`)).toBe(false);
  });

  test('reports the output and exit code of a failed init, and keeps the marker file', async () => {
    const { root, result } = await apply('echo "[preflight] error: no"; exit 3');
    expect([result?.code, result?.stderr.toString()]).toEqual([3, '[preflight] error: no\n']);
    expect(readdirSync(`${root}/run`)).toEqual([]);
    expect(existsSync(`${root}/etc/kubernetes/konverge/init.unfinished`)).toBe(true);
  });
});
