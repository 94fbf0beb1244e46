/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [cluster/features/kubeadm, kube/control-plane, roles/control-plane-config, roles/kube-proxy-config]
proves:
  Control-plane settings, with rollback: cluster with stubs
*/

import { expect, it } from 'vitest';
import { kubectl } from '../e2e/leaving.ts';
import { changed, site, ssh } from '../e2e/site.ts';
import { groups, hosts } from '../lab/layout.ts';
import { startApiPoller, stopApiPoller } from './observers.ts';

/** Applies control-plane settings to an existing cluster, and checks that an invalid one is rolled back. */

const settings = [
  "kubeadm.apiServerExtraArgs.profiling='true'",
  "kubeadm.schedulerExtraArgs.v='3'",
  "kubeadm.etcdExtraArgs.quota-backend-bytes='4294967296'",
  'cluster.certSANs=[api.example.test]',
  'kubeadm.kubeProxy.metricsBindAddress=0.0.0.0:10249',
].flatMap((setting) => ['-e', setting]);
const succeeded = { code: 0, failures: [] };

const runsWithFlag = (flag: string): readonly boolean[] =>
  groups.controlPlane.map((name) => ssh(name, 'ps -eo args').includes(` ${flag}`));
const everywhere = groups.controlPlane.map(() => true);
const nowhere = groups.controlPlane.map(() => false);

it('site makes the changes that --check listed without a failed request', () => {
  const predicted = site('--check', ...settings);
  startApiPoller();
  const run = site(...settings);
  const requests = stopApiPoller();
  process.stdout.write(`set in ${run.seconds.toFixed(0)} s; ${JSON.stringify(requests)}\n`);
  expect(run).toMatchObject(succeeded);
  expect(changed(run)).toEqual(changed(predicted));
  expect(requests.failed).toEqual([]);
});

it('every control-plane node has the new flags and SAN, and a second run changes nothing', () => {
  for (const flag of ['--profiling=true', '--v=3', '--quota-backend-bytes=4294967296']) {
    expect(runsWithFlag(flag)).toEqual(everywhere);
  }
  const names = (address: string): string =>
    ssh(
      'mn01',
      `openssl s_client -connect ${address}:6443 </dev/null 2>/dev/null | openssl x509 -noout -ext subjectAltName`,
    );
  for (const name of groups.controlPlane) expect(names(hosts[name].address)).toContain('DNS:api.example.test');
  expect(kubectl('-n kube-system get configmap kubeadm-config -o yaml')).toContain('quota-backend-bytes');
  expect(ssh('wn01', "curl -s -o /dev/null -w '%{http_code}' http://10.77.0.200:10249/metrics")).toBe('200');
  expect(changed(site(...settings))).toEqual([]);
});

it('an invalid flag is rolled back on the first node and reaches no other', () => {
  // Without bootstrapsigner, the value would be refused before konverge connects.
  const controllers = 'nonsense,bootstrapsigner,tokencleaner';
  const run = site(...settings, '-e', `kubeadm.controllerManagerExtraArgs.controllers=${controllers}`);
  expect(run.failures.map(({ host }) => host)).toEqual(['mn01']);
  expect(run.failures[0]?.error.message).toContain('kube-controller-manager');
  expect(run.stdout).toContain('is not in the list of known controllers');
  expect(runsWithFlag(`--controllers=${controllers}`)).toEqual(nowhere);
  expect(changed(site(...settings))).toEqual([]);
});

it('changing the pod subnet is refused', () => {
  const run = site('--check', '-e', 'cluster.podSubnet=10.99.0.0/16');
  expect(run.failures[0]?.error.message).toContain('cluster.podSubnet would change from 10.244.0.0/16 to 10.99.0.0/16');
});

it('removing the settings restores the defaults', () => {
  expect(site()).toMatchObject(succeeded);
  expect(runsWithFlag('--profiling=true')).toEqual(nowhere);
  site('--tags', 'kube-proxy-config', '-e', "kubeadm.kubeProxy.metricsBindAddress=''");
  expect(changed(site())).toEqual([]);
});
