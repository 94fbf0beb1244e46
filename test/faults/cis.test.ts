/* evidence
needs: production cluster
proves:
  CIS profile and report: cluster with stubs
*/

import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { type CisReport, cisReportSchema } from '../../cluster/index.ts';
import { failuresOf } from '../cluster/cis/hosts.ts';
import { expectConverged, expectVersion, kubectlIn, resetHosts, run, statusOf, useShape } from '../e2e/cluster.ts';
import { waitUntil } from '../e2e/leaving.ts';
import { lab, ssh } from '../e2e/site.ts';
import { kubernetes } from '../lab/layout.ts';
import { hostsOf, type Shape } from '../lab/shape.ts';
import { applyVars, firstNode, keepVars, productionClusterToUpgrade, productionShape } from './production-cluster.ts';

/** The CIS profile and report. The tests run in order; the first needs a cluster without the profile. */

function report(shape: Shape = productionShape()): CisReport {
  const argv = ['--import', 'tsx', 'playbooks/cis.ts', ...useShape(shape), '--json'];
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, { encoding: 'utf8' });
  if (!stdout.startsWith('{')) throw new Error(`cis.ts, exit ${status}: ${stderr}${stdout}`);
  const result = cisReportSchema.parse(JSON.parse(stdout));
  process.stdout.write(`exit ${status}: ${JSON.stringify(result.summary)}\n`);
  expect(status).toBe(result.exitCode);
  return result;
}

function expectCompliant(shape?: Shape): void {
  const result = report(shape);
  expect([failuresOf(result), result.exitCode]).toEqual([[], 0]);
  expect(result.controls.filter(({ status }) => status !== 'pass').map(({ id }) => id)).toEqual(['1.1.12']);
}

beforeAll(() => void productionClusterToUpgrade(), 1_800_000);

it('a cluster without the profile fails, and every fact can be read', () => {
  const result = report();
  const ids = failuresOf(result).map((failure) => failure.split(' ')[0]);
  expect(ids).toEqual(expect.arrayContaining(['1.2.5', '1.2.15', '1.3.2', '1.4.1', '4.1.1', '4.1.9', '4.2.14']));
  expect([ids.filter((id) => id?.endsWith('?')), result.exitCode]).toEqual([[], 2]);
});

it('the profile passes, logs can be read, and a second run changes nothing', () => {
  applyVars({ security: { profile: 'cis' } });
  expectCompliant();
  const shape = productionShape();
  expect(kubectlIn(shape, ['-n', 'kube-system', 'logs', '--tail=1', `etcd-${firstNode}`])).not.toBe('');
  expectConverged(shape);
});

it('a flag and a mode that are changed by hand fail, until site corrects them', async () => {
  const last = hostsOf(productionShape()).at(-1) ?? firstNode;
  const manifest = '/etc/kubernetes/manifests/kube-scheduler.yaml';
  ssh(
    firstNode,
    `umask 077; sed s/profiling=false/profiling=true/ ${manifest} >/etc/kubernetes/new && mv /etc/kubernetes/new ${manifest}`,
  );
  ssh(last, 'chmod 644 /var/lib/kubelet/config.yaml');
  const isRestarted = (): boolean => ssh(firstNode, "pgrep -f '^kube-scheduler .*--profiling=true' || :") !== '';
  await waitUntil('the scheduler has the new flag', 120, isRestarted);
  expect(failuresOf(report())).toEqual([`1.4.1 ${firstNode}`, `4.1.9 ${last}`]);
  applyVars({});
  expectCompliant();
});

it('the report still passes after an upgrade', () => {
  const target = { versions: { kubernetes: kubernetes.default } };
  run(productionShape(target), 'upgrade');
  const shape = keepVars(target);
  expectVersion(shape, kubernetes.default);
  expectCompliant();
  expectConverged(shape);
});

it('the report still passes after renew and restore', () => {
  const shape = productionShape();
  run(shape, 'renew', '-e', 'certificates.validityDays=730', '-e', 'certificates.days=400');
  expectCompliant();
  run(shape, 'backup');
  const file = statusOf(shape).status.backup?.file ?? '';
  run(shape, 'restore', '--from', file, '--yes', 'lab');
  rmSync(file);
  expectCompliant();
});

it('a new cluster of two spare hosts passes after its first run', () => {
  const vars = { security: { profile: 'cis' } };
  const shape: Shape = { controlPlane: ['xn01'], workers: ['xn06'], vars };
  resetHosts(shape);
  onTestFinished(() => void lab('stop', ...hostsOf(shape)));
  run(shape, 'site');
  expectCompliant(shape);
  expectConverged(shape);
});
