import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { fakeHosts, type RunResult, type TestHosts } from '../../../entries/testing.ts';
import { fileExistsProbe } from '../../../kube/api/record.ts';
import { adminPaths } from '../../../kube/endpoint/backend-state.ts';
import { buildInitConfig } from '../../../kube/kubeadm/config.ts';
import { tasks } from '../../../lib/index.ts';
import { findLeftoverNames, listedNames, toEntries } from '../../../roles/control-plane-config/certificate-names.ts';
import { controlPlaneConfig } from '../../../roles/control-plane-config/index.ts';
import { clusterInput, clusterSettings, controlPlanes } from '../../support/cluster-settings.ts';
import {
  answerBeforeChanges,
  inventory,
  kubeadmStateOutput,
  runsProbe,
  stateOutputs,
} from '../../support/kubernetes-hosts.ts';
import { type ProbeOutputs } from '../../support/named-probes.ts';
import { withOpenssl } from '../../support/node-roles.ts';

const components = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];
const manifest = (component: string, flags = ''): string =>
  `spec:\n  containers:\n  - name: ${component}\n    image: ${component}\n    command: [${component}, --a=b${flags}]\n`;

const names = ['k8s-api.example', ...controlPlanes.map(({ name }) => name)].map((name) => `DNS:${name}`);
const addresses = ['10.0.0.240', ...controlPlanes.map(({ address }) => address)].map((address) => `IP:${address}`);
const certificate = execFileSync(
  'openssl',
  `req -x509 -newkey rsa:2048 -nodes -keyout /dev/null -subj /CN=kube-apiserver -addext subjectAltName=${[...names, ...addresses].join(',')}`.split(
    ' ',
  ),
  { stdio: ['ignore', 'pipe', 'ignore'] },
).toString();

const stored = JSON.stringify({
  data: {
    ClusterConfiguration: buildInitConfig({ settings: clusterSettings(), machine: controlPlanes[0], controlPlanes })
      .split('---\n')
      .find((text) => text.includes('kind: ClusterConfiguration')),
  },
});

interface Scenario {
  /** Scheduler flags that kubeadm would add. */
  readonly desired?: string;
  /** Whether the restarted pod fails. */
  readonly broken?: boolean;
  /** Whether an interrupted run left the node drained in haproxy. */
  readonly drained?: boolean;
}

function fakeCluster({ desired = '', broken = false, drained = false }: Scenario): TestHosts {
  const appliedFlags = new Map<string, string>();
  const current = (name: string, pod: string): string => manifest(pod, appliedFlags.get(`${name} ${pod}`));
  const manifests = (name: string) =>
    components.flatMap((pod) => [
      [`current-${pod}`, current(name, pod)] as const,
      [`desired-${pod}`, manifest(pod, pod === 'kube-scheduler' ? desired : '')] as const,
    ]);
  const named: ProbeOutputs = {
    ...stateOutputs(kubeadmStateOutput.controlPlane),
    'control-plane-state': (name) => ({ joined: 'yes', ...Object.fromEntries(manifests(name)), certificate, stored }),
    'api-server-certificate': certificate,
    records: '',
    // etcd reports no leader.
    'etcd-state': '',
    'static-pod-manifest': (name) => current(name, 'kube-scheduler'),
  };
  return fakeHosts({
    hosts: inventory,
    answer: withOpenssl((name, script) =>
      runsProbe(script, fileExistsProbe(`${adminPaths.markers}/${name}`))
        ? drained
          ? 'yes'
          : ''
        : answerBeforeChanges(named)(name, script),
    ),
    reply(name, script) {
      if (!script.includes('kube-scheduler')) return '';
      if (broken) throw new Error('unknown flag');
      appliedFlags.set(`${name} kube-scheduler`, desired);
      return '';
    },
  });
}

const runRole = (
  scenario: Scenario,
  overrides: Parameters<typeof clusterInput>[0] = {},
  check = false,
): Promise<RunResult> => fakeCluster(scenario).run(controlPlaneConfig(clusterInput(overrides)), 'mn02', { check });

const onEveryHaproxy = (action: string): readonly string[] =>
  ['mn02', 'mn01', 'mn03'].map((name) => `${name}: command ${action} haproxy backend mn02`);

describe('control-plane-config', () => {
  // The certificate's names, and the manifests.
  const recordedAsClean = ['mn02: record kubeadm-drift (add)', 'mn02: record kubeadm-drift (add)'];

  test('changes nothing on an up-to-date node', async () => {
    expect((await runRole({})).said()).toEqual(recordedAsClean);
  });

  test('restarts a changed pod while the node is out of the load balancers', async () => {
    expect((await runRole({ desired: ', --v=3' })).said()).toEqual([
      ...recordedAsClean,
      ...onEveryHaproxy('drain'),
      'mn02: static-pod kube-scheduler',
      'mn02: gate the API server of mn02 is ready',
      ...onEveryHaproxy('enable'),
    ]);
  });

  test('fails and returns the node to service if the pod does not start', async () => {
    const hosts = fakeCluster({ desired: ', --nonsense=1', broken: true });
    await expect(hosts.run(controlPlaneConfig(clusterInput()), 'mn02')).rejects.toThrow('unknown flag');
    expect(hosts.said().slice(-3)).toEqual(onEveryHaproxy('enable'));
  });

  test('refuses a change of the pod CIDR', async () => {
    await expect(runRole({}, { podSubnet: '10.99.0.0/16' })).rejects.toThrow(/cluster\.podSubnet .* to 10\.99/);
  });

  test('reissues the certificate for a new SAN', async () => {
    const result = await runRole({}, { certSANs: ['api.example.test'] }, true);
    expect(result.said()).toContain('mn02: certificate kube-apiserver');
  });
});

test('control-plane-config skips a host that has not joined', async () => {
  const hosts = fakeHosts({ hosts: inventory, answer: () => '' });
  expect((await hosts.run(controlPlaneConfig(clusterInput()), 'mn02')).said()).toEqual([]);
});

test('enables a backend that is still drained after an interrupted restart', async () => {
  expect((await runRole({ drained: true })).said()).toContainEqual(expect.stringContaining('enable haproxy backend'));
});

test('a recorded name that was removed from the vars is a leftover, and an earlier unknown one only with repairDrift', async () => {
  const notes: string[] = [];
  async function find(recorded: string[], repairDrift?: boolean) {
    let leftovers: readonly string[] = [];
    const found = { certificate, wanted: ['mn01', 'fd00::1'], recorded: toEntries(recorded) };
    const step = tasks('names', async (context) => {
      leftovers = await findLeftoverNames(context, clusterSettings({ repairDrift }), found);
    });
    notes.push(...(await fakeHosts({ hosts: inventory, answer: () => '' }).run(step, 'mn01')).notes);
    return leftovers;
  }
  const dropped = ['K8s-api.example', '10.0.0.240'];
  expect(await find([...dropped, 'mn01', 'fd00:0::1', 'kubernetes.default', '10.96.0.1'])).toEqual(dropped);
  expect(listedNames(certificate, [...dropped, 'other.example', '10.0.0.1'])).toEqual(dropped);
  expect(await find([], true)).toEqual(['k8s-api.example']);
  expect(await find([])).toEqual([]);
  expect(notes).toEqual([
    expect.stringContaining('apiserver.crt differs from the project in the name k8s-api.example'),
  ]);
});
