import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { buildInitConfig } from '../../../lib/kubernetes/internal.ts';
import { fakeHosts, type RunResult, type TestHosts } from '../../../lib/testing/index.ts';
import { controlPlaneConfig } from '../../../roles/control-plane-config/index.ts';
import { clusterInput, clusterSettings, controlPlanes } from '../../support/cluster-settings.ts';
import { inventory, kubeadmStateOutput } from '../../support/kubernetes-hosts.ts';

const parts = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];
const manifest = (part: string, flags = ''): string =>
  `spec:\n  containers:\n  - name: ${part}\n    image: ${part}\n    command: [${part}, --a=b${flags}]\n`;

const names = ['k8s-api.example', ...controlPlanes.map(({ name }) => name)].map((name) => `DNS:${name}`);
const addresses = ['10.0.0.240', ...controlPlanes.map(({ address }) => address)].map((address) => `IP:${address}`);
const certificate = execFileSync(
  'openssl',
  `req -x509 -newkey rsa:2048 -nodes -keyout /dev/null -subj /CN=kube-apiserver -addext subjectAltName=${[...names, ...addresses].join(',')}`.split(
    ' ',
  ),
  { stdio: ['ignore', 'pipe', 'ignore'] },
).toString();

const recorded = JSON.stringify({
  data: {
    ClusterConfiguration: buildInitConfig({ settings: clusterSettings(), machine: controlPlanes[0], controlPlanes })
      .split('---\n')
      .find((text) => text.includes('kind: ClusterConfiguration')),
  },
});

interface Story {
  /** flags that kubeadm would write for the scheduler, and that nobody has yet */
  readonly wished?: string;
  /** the pod does not become well */
  readonly broken?: boolean;
}

function clusterOf({ wished = '', broken = false }: Story): TestHosts {
  const now = new Map<string, string>();
  return fakeHosts({
    hosts: inventory,
    answer(name, script) {
      const have = (part: string): string => manifest(part, now.get(`${name} ${part}`));
      if (script.includes('kubeadm init phase')) {
        return [
          ...parts.map(
            (part) =>
              `@@ have ${part}\n${have(part)}\n@@ wished ${part}\n${manifest(part, part === 'kube-scheduler' ? wished : '')}`,
          ),
          `@@ certificate\n${certificate}`,
          `@@ recorded\n${recorded}`,
        ].join('\n');
      }
      // etcd says nothing of a leader.
      if (script.includes('alarm list')) return '';
      if (script.includes('dpkg-query')) return 'apt\nopenssl\t3\tinstalled\tinstall\n# dnf.conf\n';
      if (script.startsWith('cat /etc/kubernetes/pki/apiserver.crt')) return certificate;
      const part = parts.find((each) => script.startsWith(`cat /etc/kubernetes/manifests/${each}.yaml`));
      return part === undefined ? kubeadmStateOutput.controlPlane : have(part);
    },
    reply(name, script) {
      if (!script.includes('kube-scheduler')) return '';
      if (broken) throw new Error('unknown flag');
      now.set(`${name} kube-scheduler`, wished);
      return '';
    },
  });
}

const configured = (story: Story, more: Parameters<typeof clusterInput>[0] = {}, check = false): Promise<RunResult> =>
  clusterOf(story).run(controlPlaneConfig(clusterInput(more)), 'mn02', { check });

const planes = controlPlanes.map(({ name }) => name);
const everywhere = (what: string): readonly string[] => planes.map((name) => `${name}: command haproxy ${what}`);

describe('a control plane', () => {
  test('that is as wished is only asked', async () => {
    expect((await configured({})).said()).toEqual([]);
  });

  test('gets a new flag while no load balancer sends anybody there', async () => {
    expect((await configured({ wished: ', --v=3' })).said()).toEqual([
      ...everywhere('sends no new clients to mn02'),
      'mn02: static-pod kube-scheduler',
      'mn02: gate the API server of mn02 is ready',
      ...everywhere('sends clients to mn02 again'),
    ]);
  });

  test('whose pod does not run with it gets its clients back, and the run ends', async () => {
    const made = clusterOf({ wished: ', --nonsense=1', broken: true });
    await expect(made.run(controlPlaneConfig(clusterInput()), 'mn02')).rejects.toThrow('unknown flag');
    expect(made.said().slice(-3)).toEqual(everywhere('sends clients to mn02 again'));
  });

  test('is not touched when the vars say another cluster', async () => {
    await expect(configured({}, { podSubnet: '10.99.0.0/16' })).rejects.toThrow(/cluster\.podSubnet would be 10\.99/);
  });

  test('gets a certificate for a new name', async () => {
    const done = await configured({}, { certSANs: ['api.example.test'] }, true);
    expect(done.said()).toContain('mn02: certificate of the API server');
  });
});

test('a host that is none yet is left alone', async () => {
  const made = fakeHosts({ hosts: inventory, answer: () => '' });
  expect((await made.run(controlPlaneConfig(clusterInput()), 'mn02')).said()).toEqual([]);
});
