import { beforeAll, expect, it } from 'vitest';
import { allAt, asked, beginAsking, beginWorkload, served, versions } from '../e2e/bystanders.ts';
import { changed, lab, on, playbook, site } from '../e2e/site.ts';
import { at, hostNames, kubernetes } from '../lab/layout.ts';
import { compareSnapshots, takeSnapshot } from '../lab/snapshot.ts';

/** The cluster comes to the next patch while it is used. */

const upgrade = (...words: readonly string[]) => playbook('playbooks/upgrade.ts', ...words);

beforeAll(() => {
  lab('reset', ...hostNames);
  const { code, stderr } = site(...at(kubernetes.before));
  if (code !== 0) throw new Error(`site failed: ${stderr}`);
});

it('site.ts refuses, and says what to type', () => {
  const run = site();
  expect(run.code).toBe(2);
  expect(JSON.stringify(run.failures[0]?.error)).toContain('npx konverge upgrade');
  expect(changed(run)).toEqual([]);
});

it('--check plans it without a write, and begins no Job', async () => {
  const snapshots = () => Promise.all((['mn01', 'wn02'] as const).map(takeSnapshot));
  const before = await snapshots();
  const plan = upgrade('--check');
  expect((await snapshots()).flatMap((after, i) => compareSnapshots(before[i] ?? {}, after))).toEqual([]);
  expect(on('mn01', 'kubectl -n kube-system get jobs,events -o name | grep -i upgrade || :')).toBe('');
  expect(plan.failures).toEqual([]);
  expect(changed(plan)).toEqual(
    expect.arrayContaining([
      'mn01 kubeadm-upgrade kubeadm-upgrade mn01',
      `wn02 kubelet-upgrade command the kubelet of wn02 runs at ${kubernetes.own}`,
    ]),
  );
  expect(versions()).toEqual(allAt(kubernetes.before));
});

it('every host gets it; no request fails, and the workload keeps its budget', () => {
  beginWorkload();
  beginAsking();
  const run = upgrade();
  const [answers, { fewest, longestGap }] = [asked(), served()];
  process.stdout.write(
    `upgraded in ${run.seconds.toFixed(0)} s; ${JSON.stringify(answers)}; at least ${fewest} of 3 pods; ${longestGap} s without a write\n`,
  );
  expect(run).toMatchObject({ code: 0, failures: [] });
  expect(versions()).toEqual(allAt(kubernetes.own));
  expect(answers.failed).toEqual([]);
  expect([2, 3]).toContain(fewest);
});

it('nothing is left to do, for itself and for site.ts', () => {
  expect(changed(upgrade('--check'))).toEqual([]);
  expect(changed(upgrade())).toEqual([]);
  expect(changed(site())).toEqual([]);
});

it('there is no way back', () => {
  const run = upgrade(...at(kubernetes.before));
  expect(run.code).toBe(2);
  expect(run.failures[0]?.error.message).toContain(`newer than ${kubernetes.before}`);
});
