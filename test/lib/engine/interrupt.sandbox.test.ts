import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import {
  pressCtrlC,
  resumeNotes,
  signal,
  skippedCounts,
  startedRoles,
  waitForSlowRole,
  wakeUntilDone,
} from '../../support/run-control.ts';
import { findPids } from '../../support/sshd.ts';
import { listFiles, startThreeHosts, type ThreeHosts } from '../../support/three-hosts.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let three: ThreeHosts;
beforeAll(async () => {
  three = await startThreeHosts();
});
beforeEach(() => three.reset());
afterAll(() => three.remove());

const hosts = ['h1', 'h2', 'h3'];
const allFiles = hosts.flatMap((host) => ['first', 'last', 'slow', 'slow-after'].map((file) => `${host}/${file}`));
const remainingRoles = hosts.flatMap((host) => [`${host} last`, `${host} slow`]);

it('one Ctrl-C finishes the current resources, reports each host and can be resumed', async () => {
  const run = three.start('--json');
  await waitForSlowRole(three, run);
  await pressCtrlC(run);
  three.wake();
  const { code, stdout, stderr } = await run.ended;
  expect(code).toBe(130);
  expect(listFiles(three.outputDir)).toEqual(allFiles.filter((file) => /first|slow$/.test(file)));
  expect(stdout).toMatch(/"type":"stopping","text":"stopping after the current resource/);
  expect(stdout.match(/"type":"host-failed","host":"h\d"/g)).toHaveLength(3);
  expect(stderr).toContain('h1, h2, h3: stopped in slow; remaining: slow, last\nto resume: --resume\n');
  const resumed = await three.runInProcess('--resume', '--json');
  expect(resumed.code).toBe(0);
  expect(startedRoles(resumed.stdout)).toEqual(remainingRoles);
  expect(listFiles(three.outputDir)).toEqual(allFiles);
});

it('a closed terminal acts as the first Ctrl-C and does not crash the run', async () => {
  const run = three.start('--plain');
  await waitForSlowRole(three, run);
  run.child.stdout?.destroy();
  run.child.stderr?.destroy();
  await signal(run, 'SIGHUP');
  three.wake();
  expect((await run.ended).code).toBe(130);
  expect(listFiles(three.outputDir)).toEqual(allFiles.filter((file) => /first|slow$/.test(file)));
  const resumed = await three.run('--resume', '--json');
  expect(startedRoles(resumed.stdout)).toEqual(remainingRoles);
});

it('a second Ctrl-C kills the remote commands and their children, and the run can be resumed', async () => {
  const run = three.start('--json');
  await waitForSlowRole(three, run);
  await pressCtrlC(run);
  await pressCtrlC(run);
  const { code, stderr } = await run.ended;
  expect(findPids(three.sleepCommand)).toEqual([]);
  expect(code).toBe(130);
  expect(stderr).toContain('h1, h2, h3: stopped in slow; remaining: slow, last\n');
  expect(listFiles(three.outputDir)).toEqual(allFiles.filter((file) => file.endsWith('first')));
  const resumed = await wakeUntilDone(three, three.runInProcess('--resume', '--json'));
  expect(resumed.code).toBe(0);
  expect(listFiles(three.outputDir)).toEqual(allFiles);
});

it('after SIGKILL, --resume waits for the orphaned commands and runs only the remaining roles', async () => {
  const run = three.start('--json');
  await waitForSlowRole(three, run);
  run.child.kill('SIGKILL');
  await run.ended;
  expect(findPids(three.sleepCommand)).toHaveLength(3);
  const resuming = three.start('--resume', '--json');
  let output = '';
  resuming.child.stdout?.on('data', (text: string) => (output += text));
  await expect.poll(() => output.match(/left running by a killed run/g), { timeout: 30_000 }).toHaveLength(3);
  three.wake();
  const resumed = await resuming.ended;
  expect(resumed.code).toBe(0);
  expect(startedRoles(resumed.stdout)).toEqual(remainingRoles);
  expect(resumeNotes(resumed.stdout)).toEqual(hosts.map((host) => `${host} 1 role already completed`));
  expect(skippedCounts(resumed.stdout)).toEqual([1, 1, 1]);
  expect(listFiles(three.outputDir)).toEqual(allFiles);
  const afterCompletion = await three.runInProcess('--resume');
  expect(afterCompletion).toMatchObject({ code: 3, stdout: '' });
  expect(afterCompletion.stderr).toMatch(/the last run of three completed at 20\d\d-/);
});
