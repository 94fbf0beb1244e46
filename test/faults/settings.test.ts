import { expect, it } from 'vitest';
import { asked, beginAsking } from '../e2e/bystanders.ts';
import { kubectl } from '../e2e/leaving.ts';
import { changed, on, site } from '../e2e/site.ts';
import { groups, hosts } from '../lab/layout.ts';

/** What vars say of control planes reaches a cluster that stands, and one that says nonsense harms nobody. */

const settings = [
  "kubeadm.apiServerExtraArgs.profiling='true'",
  "kubeadm.schedulerExtraArgs.v='3'",
  "kubeadm.etcdExtraArgs.quota-backend-bytes='4294967296'",
  'cluster.certSANs=[api.example.test]',
  'kubeadm.kubeProxy.metricsBindAddress=0.0.0.0:10249',
].flatMap((each) => ['-e', each]);
const well = { code: 0, failures: [] };

const flagged = (flag: string): readonly boolean[] =>
  groups.controlPlane.map((name) => on(name, 'ps -eo args').includes(` ${flag}`));
const everywhere = groups.controlPlane.map(() => true);
const nowhere = groups.controlPlane.map(() => false);

it('--check lists what the run then does, and clients are served meanwhile', () => {
  const predicted = site('--check', ...settings);
  beginAsking();
  const run = site(...settings);
  const answers = asked();
  process.stdout.write(`set in ${run.seconds.toFixed(0)} s; ${JSON.stringify(answers)}\n`);
  expect(run).toMatchObject(well);
  expect(changed(run)).toEqual(changed(predicted));
  expect(answers.failed).toEqual([]);
});

it('every control plane runs by it, shows the new name, and there is nothing left to do', () => {
  for (const flag of ['--profiling=true', '--v=3', '--quota-backend-bytes=4294967296']) {
    expect(flagged(flag)).toEqual(everywhere);
  }
  const names = (address: string): string =>
    on(
      'mn01',
      `openssl s_client -connect ${address}:6443 </dev/null 2>/dev/null | openssl x509 -noout -ext subjectAltName`,
    );
  for (const name of groups.controlPlane) expect(names(hosts[name].address)).toContain('DNS:api.example.test');
  expect(kubectl('-n kube-system get configmap kubeadm-config -o yaml')).toContain('quota-backend-bytes');
  expect(on('wn01', "curl -s -o /dev/null -w '%{http_code}' http://10.77.0.200:10249/metrics")).toBe('200');
  expect(changed(site(...settings))).toEqual([]);
});

it('a flag that does not exist: the first control plane runs as before again, and no other gets it', () => {
  const run = site(...settings, '-e', "kubeadm.controllerManagerExtraArgs.nonsense='1'");
  expect(run.failures.map(({ host }) => host)).toEqual(['mn01']);
  expect(run.failures[0]?.error.message).toContain('kube-controller-manager');
  expect(run.stdout).toContain('unknown flag: --nonsense');
  expect(flagged('--nonsense=1')).toEqual(nowhere);
  expect(changed(site(...settings))).toEqual([]);
});

it('another network for pods is refused', () => {
  const run = site('--check', '-e', 'cluster.podSubnet=10.99.0.0/16');
  expect(run.failures[0]?.error.message).toContain('cluster.podSubnet would be 10.99.0.0/16');
});

it('without them all is as it was', () => {
  expect(site()).toMatchObject(well);
  expect(flagged('--profiling=true')).toEqual(nowhere);
  site('--tags', 'kube-proxy-config', '-e', "kubeadm.kubeProxy.metricsBindAddress=''");
  expect(changed(site())).toEqual([]);
});
