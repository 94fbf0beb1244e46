/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [kube/backup, kube/etcd, playbooks/backup.ts, playbooks/restore.ts, roles/backup, roles/restore]
proves:
  Restore after the loss of all etcd data: cluster with stubs
*/

import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { changed, inventoryFile, playbook, site, ssh } from '../e2e/site.ts';
import { runStatus } from '../e2e/status.ts';
import { groups, type HostName, pauseImage } from '../lab/layout.ts';
import { destroyEtcdData } from './destroy-etcd.ts';
import { killAtEachChange } from './kill-playbook.ts';
import { isSchedulerRunning, podWithPort, startScheduler, stopScheduler } from './second-scheduler.ts';

/** Restores a backup after all three etcd members lose their data, even if the restore is killed repeatedly. */

const kubectl = (restoreArgs: string, via: HostName = 'mn01'): string =>
  ssh(via, `kubectl --kubeconfig /etc/kubernetes/admin.conf ${restoreArgs}`);
const createPod = (pod: string): string => ssh('mn01', `kubectl create -f - <<'END'\n${podWithPort(pod)}\nEND`);
const waitForPod = (pod: string): string => kubectl(`wait --for=condition=Ready pod/${pod} --timeout=60s`);
let file = '';
beforeAll(startScheduler);
afterAll(() => {
  stopScheduler();
  rmSync(file, { force: true });
});

it('setup: takes a backup and destroys the data of every member', async () => {
  kubectl('delete configmap before after --ignore-not-found');
  kubectl('create configmap before --from-literal=x=y');
  expect(playbook('playbooks/backup.ts').code).toBe(0);
  file = runStatus().status.backup?.file ?? '';
  kubectl('create configmap after --from-literal=x=y');
  createPod('with-port');
  expect(waitForPod('with-port')).toContain('condition met');
  await destroyEtcdData(groups.controlPlane);
  expect(runStatus().status.exitCode).not.toBe(0);
});

it('restore finishes after being killed while the API is down, and after each kind of change', async () => {
  const restoreArgs = ['--from', file, '--yes', 'lab'];
  const args = ['--import', 'tsx', 'playbooks/restore.ts', '--inventory', inventoryFile, '--json', ...restoreArgs];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = new Promise((resolve) => child.on('close', resolve));
  child.stdout.on('data', (text: Buffer) => {
    if (text.includes('"play":"Restore etcd from the snapshot"')) child.kill('SIGKILL');
  });
  await ended;
  expect(child.signalCode).toBe('SIGKILL');
  expect(runStatus().status.unfinished.map(({ work }) => work)).toContain('restore');

  const steps = await killAtEachChange({ anyHost: true }, 'playbooks/restore.ts', ...restoreArgs);
  process.stdout.write(`killed ${steps.length} times:\n${steps.join('\n')}\n`);
  expect(steps).not.toEqual([]);
});

it('only objects from before the backup exist, and controllers work', () => {
  expect(kubectl('get configmap before -o name')).toBe('configmap/before');
  expect(kubectl('get configmap after --ignore-not-found -o name')).toBe('');
  // The controller manager, the scheduler and the kubelets must all work.
  kubectl(`create deployment smoke-test --image=${pauseImage}`);
  expect(kubectl('rollout status deployment smoke-test --timeout=120s')).toContain('successfully rolled out');
  // The restore bumps the revision, which forces existing watchers to relist.
  expect(Number(kubectl('get deployment smoke-test -o jsonpath={.metadata.resourceVersion}'))).toBeGreaterThan(1e9);
  kubectl('delete deployment smoke-test');
  kubectl('delete configmap before');
});

it('a scheduler that was not restarted notices the missing pod and reuses its host port', () => {
  createPod('next-with-port');
  expect(waitForPod('next-with-port')).toContain('condition met');
  expect(isSchedulerRunning()).toBe(true);
  kubectl('delete pod next-with-port --now');
});

it('site reports no changes afterwards', () => {
  const run = site();
  expect(run.failures).toEqual([]);
  expect(changed(run)).toEqual([]);
  expect(runStatus().status.unfinished).toEqual([]);
  for (const name of groups.controlPlane) ssh(name, 'rm -rf /var/lib/etcd/member.before-*');
});
