/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [commands/change-nodes, kube/drain, kube/etcd, playbooks/change-nodes.ts, playbooks/patch.ts,
   roles/kubeadm-join, roles/kubeadm-reset, roles/os-patch]
proves:
  Promotion and demotion of nodes: cluster with stubs
  New addresses of all etcd members at once: cluster with stubs
  Gate between nodes: cluster with stubs
*/

import { expect, it } from 'vitest';
import { withoutChanges } from '../e2e/adoption.ts';
import { expectConverged, expectWorkingCluster, healthyMembers, kubectlIn, resetHosts, run } from '../e2e/cluster.ts';
import { listBoots, ssh } from '../e2e/site.ts';
import { busyboxImage } from '../lab/layout.ts';
import type { Shape } from '../lab/shape.ts';
import { moveHosts, refusalOf, runWithKills } from './in-place.ts';

const names = ['mn01', 'wn01', 'wn02'] as const;
const vars = { firewall: 'rules' };
const small: Shape = { controlPlane: ['mn01'], workers: ['wn01', 'wn02'], vars };
const promoted: Shape = { controlPlane: names, vars };
const demoted: Shape = { ...small, moved: names };
const kubectl = (args: string): string => kubectlIn(small, args.split(' '));

/** The pods do not tolerate mn01, so they are always on the nodes that change. New ones do not become Ready on a node with /run/closed. */
function startShop(): void {
  const [metadata, selector] = [{ name: 'shop' }, { matchLabels: { app: 'shop' } }];
  const container = {
    name: 'shop',
    image: busyboxImage,
    command: [
      'sh',
      '-c',
      'while [ -e /host/closed ]; do sleep 1; done; echo ok >/tmp/index.html; exec httpd -f -p 80 -h /tmp',
    ],
    readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 2 },
    volumeMounts: [{ name: 'run', mountPath: '/host' }],
  };
  const spec = {
    terminationGracePeriodSeconds: 5,
    containers: [container],
    volumes: [{ name: 'run', hostPath: { path: '/run' } }],
  };
  const items = [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas: 2, selector, template: { metadata: { labels: selector.matchLabels }, spec } },
    },
    { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata, spec: { minAvailable: 1, selector } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: selector.matchLabels, ports: [{ port: 80 }] } },
  ];
  kubectlIn(small, ['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
}

/** Calls the Service from mn01 during an operation, without retries. */
async function whileAvailable(operation: () => unknown): Promise<void> {
  kubectl('rollout status --timeout=180s deployment/shop');
  const address = kubectl('get service shop -o jsonpath={.spec.clusterIP}');
  ssh(
    'mn01',
    `sleep 3; systemd-run --collect --unit=caller sh -c 'while sleep 0.5; do curl -sS -m 5 ${address} 2>&1 || date; done >/run/calls'`,
  );
  try {
    await operation();
  } finally {
    ssh('mn01', 'systemctl stop caller');
  }
  const calls = ssh('mn01', 'cat /run/calls').split('\n');
  process.stdout.write(`${calls.length} calls of the Service\n`);
  expect.soft(calls.filter((line) => line !== 'ok')).toEqual([]);
}

it('site builds a cluster with two workers', () => {
  resetHosts(small);
  run(small, 'site');
  startShop();
  expect(kubectl('rollout status --timeout=180s deployment/shop')).toContain('successfully');
});

it('patch stops at the gate until the evicted workload is available', () => {
  const gate = (seconds: number) => [
    '--limit',
    'workers',
    '-e',
    JSON.stringify({
      patch: { rebootOnce: 'gate', exclude: ['*'] },
      drain: { workloadSeconds: seconds, pauseSeconds: 3 },
    }),
  ];
  const boots = () => [listBoots('wn01').length, listBoots('wn02').length];
  ssh('wn02', 'touch /run/closed');
  for (const _ of ['first run', 'repeated run']) {
    expect(refusalOf(small, 'patch', ...gate(5))).toMatch(/Deployment default\/shop has 1 Ready pod, but had 2/);
    expect(boots()).toEqual([2, 1]);
  }
  ssh('wn02', 'rm /run/closed');
  run(small, 'patch', ...gate(120));
  expect(boots()).toEqual([2, 2]);
  expect(kubectl('get nodes -o yaml')).not.toContain('konverge/evicted');
});

it('both workers are promoted although the run is killed, and the Deployment stays available', async () => {
  expect(refusalOf(promoted, 'site')).toContain('change its role with npx konverge change-nodes');
  const { stdout } = await withoutChanges(small, () => run(promoted, 'change-nodes', '--check'));
  expect(stdout).toContain('join as a control-plane node');
  await whileAvailable(() => runWithKills(promoted, [/kubeadm-reset wn01/, /kubeadm-join wn01/], 'change-nodes'));
  expect(healthyMembers(promoted)).toEqual(names);
  expectConverged(promoted);
});

it('the cluster comes back after all three addresses changed while it was off', async () => {
  const moved: Shape = { ...promoted, moved: names };
  await moveHosts(moved);
  await runWithKills(moved, [/etcd member/], 'change-nodes');
  expect(healthyMembers(moved)).toEqual(names);
  for (const name of names) expect(ssh(name, 'iptables -t nat -S OUTPUT')).not.toContain('2380');
});

it('both are demoted again although the run is killed, and keep no key of the control plane', async () => {
  expect(run(demoted, 'change-nodes', '--check').stdout).toContain('remove etcd member');
  await whileAvailable(() => runWithKills(demoted, [/remove etcd member wn01/, /drain wn02/], 'change-nodes'));
  expect(healthyMembers(demoted)).toEqual(['mn01']);
  expect(ssh('wn01', 'find /etc/kubernetes/pki /var/lib/etcd .kube/config -type f 2>/dev/null || :')).toBe(
    '/etc/kubernetes/pki/ca.crt',
  );
  expectWorkingCluster(demoted, { from: 'wn01', to: 'wn02' });
  expectConverged(demoted);
});
