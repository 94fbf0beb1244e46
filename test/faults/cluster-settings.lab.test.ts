/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [cluster/features/certificates, cluster/features/dns.ts, cluster/features/network, kube/certificates, kube/network,
   playbooks/renew.ts, playbooks/reset.ts, roles/certificate-schedule, roles/coredns, roles/kube-certificates,
   roles/kube-proxy-config, roles/kube-proxy-removal, roles/kubeadm-reset, roles/plugin-preflight]
proves:
  Certificate lifetimes and the renewal timer: cluster with stubs
  CoreDNS settings: cluster with stubs
  kube-proxy in nftables mode: cluster with stubs
  Cluster without a network plugin: cluster with stubs
  Cluster without kube-proxy: cluster with stubs
*/

import { beforeAll, expect, test, vi } from 'vitest';
import { expectConverged, kubectlIn, nodeStates, resetHosts, run, statusOf, useShape } from '../e2e/cluster.ts';
import { changed, playbook, ssh } from '../e2e/site.ts';
import { overrides } from '../lab/overrides.ts';
import { addressIn, type Shape } from '../lab/shape.ts';
import { replaceOrFail } from '../support/inject.ts';

// The life of one machine: without kube-proxy and with it, with own name servers and with the renewal timer.

const host = 'xn06';
const machine: Shape = { controlPlane: [host] };
const nameServer = `${addressIn(machine, host)}:5353`;

const shape = (kubernetes: string, vars: Readonly<Record<string, unknown>>): Shape => ({
  ...machine,
  vars: {
    versions: { ...overrides.versions, kubernetes },
    certificates: { validityDays: 90, caValidityDays: 7300 },
    ...vars,
    // konverge refuses the etcd image that 1.34.0 selects.
    ...(kubernetes === '1.34.0' && {
      kubeadm: { ...overrides.kubeadm, etcdImage: { imageTag: '3.6.5-0' } },
    }),
  },
});
const withoutProxy = { network: { plugin: 'none', kubeProxy: false } };
const withUpstream = { coredns: { upstreams: [nameServer] } };
const latest = (vars: Readonly<Record<string, unknown>>): Shape => shape('1.34.3', vars);

const kubectl = (...args: readonly string[]): string => kubectlIn(machine, ['-n', 'kube-system', ...args]);
const corefile = (): string => kubectl('get', 'configmap/coredns', '-o', 'jsonpath={.data.Corefile}');
const proxyObjects = (): string =>
  kubectl('get', 'daemonset/kube-proxy', 'configmap/kube-proxy', '--ignore-not-found', '-o', 'name');

const listRules = (): string => ssh(host, 'iptables-nft-save; iptables-legacy-save');

function daysLeft(name: string): number {
  const end = ssh(host, `openssl x509 -noout -enddate -in /etc/kubernetes/pki/${name}.crt`).replace('notAfter=', '');
  return Math.round((Date.parse(end) - Date.now()) / 86_400_000);
}

/** Asks the cluster's DNS Service. */
const lookUp = (name: string): string =>
  ssh(
    host,
    `echo nameserver 10.96.0.10 >/run/cluster-dns && unshare -m sh -c 'mount --bind /run/cluster-dns /etc/resolv.conf && getent -s dns hosts ${name}.' | cut -d' ' -f1`,
  );

const expectAddress = (name: string, address: string): Promise<void> =>
  vi.waitFor(() => expect(lookUp(name)).toBe(address), { timeout: 90_000, interval: 2_000 });

beforeAll(() => resetHosts(machine));

test('a new cluster has no network plugin or kube-proxy, and certificates of the configured lifetimes', () => {
  const cluster = shape('1.34.0', withoutProxy);
  run(cluster, 'site');
  expect([proxyObjects(), daysLeft('apiserver'), daysLeft('ca')]).toEqual(['', 90, 7300]);
  expect([nodeStates(machine), kubectl('get', 'daemonsets', '-o', 'name')]).toEqual([[`${host} NotReady`], '']);
  expectConverged(cluster);
});

test('kube-proxy is installed, and CoreDNS forwards to the upstream', async () => {
  const cluster = shape('1.34.0', withUpstream);
  run(cluster, 'site');
  expect(listRules()).toContain('KUBE-SERVICES');
  // The CoreDNS program of a pod serves as the site's name server.
  ssh(
    host,
    'cat >/run/Corefile && cp "/proc/$(pgrep -n coredns)/exe" /root/dns && systemd-run /root/dns -conf /run/Corefile',
    '.:5353 {\n hosts {\n  192.0.2.1 www.outside.test\n  192.0.2.2 git.corp.test\n }\n}\n',
  );
  await expectAddress('www.outside.test', '192.0.2.1');
  expectConverged(cluster);
});

test('an upgrade keeps the upstream and the lifetime', async () => {
  run(latest(withUpstream), 'upgrade', '-e', 'backup.directory=/tmp/konverge-cluster-settings');
  expect(corefile()).toContain(nameServer);
  await expectAddress('www.outside.test', '192.0.2.1');
  expect(daysLeft('apiserver')).toBe(90);
  expectConverged(latest(withUpstream));
});

test("a stub domain comes and goes, and the operator's edit stays", async () => {
  const edited = replaceOrFail(corefile(), 'loadbalance', 'loadbalance # mine');
  kubectl('patch', 'configmap/coredns', '--type', 'merge', '-p', JSON.stringify({ data: { Corefile: `${edited}\n` } }));
  run(latest({ coredns: { stubDomains: { 'corp.test': [nameServer] } } }), 'site', '--tags', 'coredns');
  await expectAddress('git.corp.test', '192.0.2.2');
  run(latest({}), 'site', '--tags', 'coredns');
  expect(corefile()).toBe(edited.replace(`${nameServer} ${nameServer}`, '/etc/resolv.conf'));
  expect(kubectl('get', 'configmaps', '-o', 'name')).not.toContain('konverge-coredns');
});

test('kube-proxy changes to nftables mode, and Services keep working', async () => {
  const kubeProxy = { ...overrides.kubeadm.kubeProxy, mode: 'nftables' };
  const cluster = latest({ kubeadm: { ...overrides.kubeadm, kubeProxy } });
  run(cluster, 'site');
  await expect.poll(listRules).not.toContain('KUBE-SERVICES');
  await expectAddress('kubernetes.default.svc.cluster.local', '10.96.0.1');
  expectConverged(cluster);
  run(
    latest({ kubeadm: { ...overrides.kubeadm, kubeProxy: { ...kubeProxy, mode: 'iptables' } } }),
    'site',
    '--tags',
    'kube-proxy-config',
  );
  await expect.poll(listRules).toContain('KUBE-SERVICES');
});

test('another network plugin is refused before anything changes', () => {
  const result = playbook('playbooks/site.ts', ...useShape(latest({ network: { plugin: 'kube-router' } })));
  expect(JSON.stringify(result.failures)).toContain('it has calico');
  expect(changed(result)).toEqual([]);
});

const scheduled = latest({ certificates: { validityDays: 400, schedule: 'monthly' } });
const processes = (): readonly string[] =>
  ssh(host, "pgrep -f '^(/[^ ]*/)?(etcd|kube-(apiserver|controller-manager|scheduler)) --'").split('\n');

test('the timer renews for a new lifetime, restarts each component once, and appears in status', () => {
  run(scheduled, 'site');
  const before = processes();
  ssh(host, 'systemctl start konverge-certificates || { journalctl -u konverge-certificates -n 30 >&2; exit 1; }');
  const after = processes();
  expect([daysLeft('apiserver'), daysLeft('etcd/peer'), after.length]).toEqual([400, 400, 4]);
  expect(after.filter((pid) => before.includes(pid))).toEqual([]);
  ssh(host, 'cmp /etc/kubernetes/admin.conf /root/.kube/config && systemctl start konverge-certificates');
  expect(processes()).toEqual(after);
  expect(statusOf(scheduled).status.hosts[0]?.renewal).toEqual({
    active: true,
    failed: false,
    next: expect.any(String),
  });
  expect(changed(run(scheduled, 'renew'))).toEqual([]);
  expectConverged(scheduled);
});

test('renew shortens the certificates, and site removes the timer', () => {
  run(latest({}), 'renew');
  expect(daysLeft('apiserver')).toBe(90);
  run(latest({ certificates: { validityDays: 90, schedule: 'never' } }), 'site', '--tags', 'certificate-schedule');
  expect(ssh(host, 'ls /etc/systemd/system /usr/local/sbin')).not.toContain('konverge-certificates');
});

test('kube-proxy and its rules are removed from the running cluster', () => {
  const cluster = shape('1.34.3', withoutProxy);
  run(cluster, 'site', '--tags', 'kube-proxy-removal');
  expect(proxyObjects()).toBe('');
  expect(listRules()).not.toContain('KUBE-SERVICES');
  expect(changed(run(cluster, 'site', '--tags', 'kube-proxy-removal'))).toEqual([]);
});

test('reset removes the timer and the rules of kube-proxy', () => {
  run(scheduled, 'site', '--tags', 'kube-proxy-config,certificate-schedule');
  run(scheduled, 'reset', '--whole-cluster', '--yes', host);
  expect(ssh(host, 'ls /etc/systemd/system /usr/local/sbin')).not.toContain('konverge-certificates');
  expect(listRules()).not.toContain('KUBE-SERVICES');
});
