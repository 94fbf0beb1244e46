/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [cluster/features/cis, cluster/features/security, kube/control-plane, playbooks/cis.ts, roles/cis-files,
   roles/control-plane-config, roles/kubelet-config]
proves:
  CIS profile and report: cluster with stubs
*/

import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { type CisReport, cisReportSchema } from '../../entries/cluster.ts';
import { failuresOf } from '../cluster/features/cis/hosts.ts';
import { expectConverged, expectVersion, kubectlIn, resetHosts, run, statusOf, useShape } from '../e2e/cluster.ts';
import { waitUntil } from '../e2e/leaving.ts';
import { ssh } from '../e2e/site.ts';
import { kubernetes } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import type { Shape } from '../lab/shape.ts';

/** The CIS profile and report, on two nodes. The tests run in order. */

const [firstNode, worker] = ['xn01', 'xn06'] as const;
const pair = (version: string, security: object): Shape => ({
  controlPlane: [firstNode],
  workers: [worker],
  vars: {
    versions: { ...overrides.versions, kubernetes: version },
    // The lab has no image of the etcd that the previous patch release selects.
    kubeadm: { ...overrides.kubeadm, etcdImage: { imageTag: '3.6.5-0' } },
    security,
  },
});
const plain = pair(kubernetes.previousPatch, {});
const hardened = pair(kubernetes.previousPatch, { profile: 'cis' });
const upgraded = pair(kubernetes.default, { profile: 'cis' });

function report(shape: Shape): CisReport {
  const argv = ['--import', 'tsx', 'playbooks/cis.ts', ...useShape(shape), '--json'];
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, { encoding: 'utf8' });
  if (!stdout.startsWith('{')) throw new Error(`cis.ts, exit ${status}: ${stderr}${stdout}`);
  const result = cisReportSchema.parse(JSON.parse(stdout));
  process.stdout.write(`exit ${status}: ${JSON.stringify(result.summary)}\n`);
  expect(status).toBe(result.exitCode);
  return result;
}

function expectCompliant(shape: Shape): void {
  const result = report(shape);
  expect([failuresOf(result), result.exitCode]).toEqual([[], 0]);
  expect(result.controls.filter(({ status }) => status !== 'pass').map(({ id }) => id)).toEqual(['1.1.12']);
}

it('a cluster without the profile fails, and every fact can be read', () => {
  resetHosts(plain);
  run(plain, 'site');
  const result = report(plain);
  const ids = failuresOf(result).map((failure) => failure.split(' ')[0]);
  expect(ids).toEqual(expect.arrayContaining(['1.2.5', '1.2.15', '1.3.2', '1.4.1', '4.1.1', '4.1.9', '4.2.14']));
  expect([ids.filter((id) => id?.endsWith('?')), result.exitCode]).toEqual([[], 2]);
});

it('the profile passes, logs can be read, and a second run changes nothing', () => {
  run(hardened, 'site');
  expectCompliant(hardened);
  expect(kubectlIn(hardened, ['-n', 'kube-system', 'logs', '--tail=1', `etcd-${firstNode}`])).not.toBe('');
  expectConverged(hardened);
});

it('a flag and a mode that are changed by hand fail, until site corrects them', async () => {
  const manifest = '/etc/kubernetes/manifests/kube-scheduler.yaml';
  ssh(
    firstNode,
    `umask 077; sed s/profiling=false/profiling=true/ ${manifest} >/etc/kubernetes/new && mv /etc/kubernetes/new ${manifest}`,
  );
  ssh(worker, 'chmod 644 /var/lib/kubelet/config.yaml');
  const isRestarted = (): boolean => ssh(firstNode, "pgrep -f '^kube-scheduler .*--profiling=true' || :") !== '';
  await waitUntil('the scheduler has the new flag', 120, isRestarted);
  expect(failuresOf(report(hardened))).toEqual([`1.4.1 ${firstNode}`, `4.1.9 ${worker}`]);
  run(hardened, 'site');
  expectCompliant(hardened);
});

it('the report still passes after an upgrade', () => {
  run(upgraded, 'upgrade');
  expectVersion(upgraded, kubernetes.default);
  expectCompliant(upgraded);
  expectConverged(upgraded);
});

it('the report still passes after renew and restore', () => {
  run(upgraded, 'renew', '-e', 'certificates.validityDays=730', '-e', 'certificates.days=400');
  expectCompliant(upgraded);
  run(upgraded, 'backup');
  const file = statusOf(upgraded).status.backup?.file ?? '';
  run(upgraded, 'restore', '--from', file, '--yes', 'lab');
  rmSync(file);
  expectCompliant(upgraded);
});

it('a new cluster passes after its first run', () => {
  resetHosts(upgraded);
  run(upgraded, 'site');
  expectCompliant(upgraded);
  expectConverged(upgraded);
});
