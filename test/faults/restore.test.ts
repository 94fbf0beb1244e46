import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { destroyed } from '../e2e/destroyed.ts';
import { killedAtEachStep } from '../e2e/killed.ts';
import { members, nodes, remove, whileLeaving } from '../e2e/leaving.ts';
import { beginScheduler, endScheduler, podWithPort, schedulerRuns } from '../e2e/other-scheduler.ts';
import { changed, inventoryFile, lab, on, playbook, site } from '../e2e/site.ts';
import { statusNow } from '../e2e/status.ts';
import { groups, type HostName, pauseImage } from '../lab/layout.ts';

/** The data of all three members are gone. A backup brings the cluster back, also when its restore is killed on the way. */

const k = (words: string, via: HostName = 'mn01'): string =>
  on(via, `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`);
const begin = (pod: string): string => on('mn01', `kubectl create -f - <<'END'\n${podWithPort(pod)}\nEND`);
const ready = (pod: string): string => k(`wait --for=condition=Ready pod/${pod} --timeout=60s`);
let file = '';
beforeAll(beginScheduler);
afterAll(() => {
  endScheduler();
  rmSync(file, { force: true });
});

it('a backup is taken, and then the data of every member are destroyed', async () => {
  k('delete configmap before after --ignore-not-found');
  k('create configmap before --from-literal=x=y');
  expect(playbook('playbooks/backup.ts').code).toBe(0);
  file = statusNow().status.backup?.file ?? '';
  k('create configmap after --from-literal=x=y');
  begin('with-port');
  expect(ready('with-port')).toContain('condition met');
  await destroyed(groups.controlPlane);
  expect(statusNow().status.exitCode).not.toBe(0);
});

it('the restore is killed while nothing serves the API, and then after each kind of change it makes', async () => {
  const words = ['--from', file, '--yes', 'lab'];
  const args = ['--import', 'tsx', 'playbooks/restore.ts', '--inventory', inventoryFile, '--json', ...words];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = new Promise((done) => child.on('close', done));
  child.stdout.on('data', (text: Buffer) => {
    if (text.includes('"play":"etcd has the data of the backup"')) child.kill('SIGKILL');
  });
  await ended;
  expect(child.signalCode).toBe('SIGKILL');
  expect(statusNow().status.unfinished.map(({ work }) => work)).toContain('restore');

  const steps = await killedAtEachStep({ anyHost: true }, 'playbooks/restore.ts', ...words);
  process.stdout.write(`killed ${steps.length} times:\n${steps.join('\n')}\n`);
  expect(steps).not.toEqual([]);
});

it('what was there before is there, what came after is not, and controllers see the truth', () => {
  expect(k('get configmap before -o name')).toBe('configmap/before');
  expect(k('get configmap after --ignore-not-found -o name')).toBe('');
  // Somebody makes the pods of a new Deployment, and somebody runs them.
  k(`create deployment witness --image=${pauseImage}`);
  expect(k('rollout status deployment witness --timeout=120s')).toContain('successfully rolled out');
  // No revision comes twice: whoever has watched since before the restore sees that he must ask anew.
  expect(Number(k('get deployment witness -o jsonpath={.metadata.resourceVersion}'))).toBeGreaterThan(1e9);
  k('delete deployment witness');
  k('delete configmap before');
});

it('somebody else’s scheduler, which runs since before, sees that a pod is gone, and gives its port to the next one', () => {
  begin('next-with-port');
  expect(ready('next-with-port')).toContain('condition met');
  expect(schedulerRuns()).toBe(true);
  k('delete pod next-with-port --now');
});

it('site.ts has nothing to do', () => {
  const run = site();
  expect(run.failures).toEqual([]);
  expect(changed(run)).toEqual([]);
  expect(statusNow().status.unfinished).toEqual([]);
  for (const name of groups.controlPlane) on(name, 'rm -rf /var/lib/etcd/member.before-*');
});

it('one control plane is gone for good: marked as leaving, it is done without', async () => {
  const well = { code: 0, failures: [] };
  lab('stop', 'mn03');
  await destroyed(['mn01', 'mn02']);
  expect(whileLeaving(['mn03'], 'restore', '--from', file, '--yes', 'lab')).toMatchObject(well);
  expect(members()).toEqual(['mn01', 'mn02']);
  expect(k('get configmap before -o name')).toBe('configmap/before');
  expect(remove(['mn03'])).toMatchObject(well);
  expect(nodes()).toEqual(['mn01', 'mn02', 'wn01', 'wn02']);

  lab('reset', 'mn03');
  expect(site()).toMatchObject(well);
  expect(members()).toEqual(['mn01', 'mn02', 'mn03']);
  k('delete configmap before');
  for (const name of groups.controlPlane) on(name, 'rm -rf /var/lib/etcd/member.before-*');
});
