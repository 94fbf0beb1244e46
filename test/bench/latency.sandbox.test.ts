import { setTimeout as pause } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../lib/connection/index.ts';
import { createView } from '../../lib/report/index.ts';
import { pkg } from '../../lib/resources/packages/package.ts';
import { sh } from '../../lib/script/sh.ts';
import { fakeStream } from '../support/fake-stream.ts';
import { runOn, shells } from '../support/resource-harness.ts';
import { hostRecap } from '../support/sample-events.ts';
import { prepareMachine, startSshd } from '../support/sshd.ts';
import { watchLoop } from './hundred/loop-watch.ts';

test('an SSH session runs 300 commands without the 40 ms that Nagle’s algorithm would add to each', async () => {
  prepareMachine();
  const sshd = await startSshd();
  onTestFinished(() => sshd.remove());
  const session = await connect(sshd.target());
  onTestFinished(() => session.close());
  const started = performance.now();
  for (let i = 0; i < 300; i++) await session.run([sh`:`]);
  expect(performance.now() - started).toBeLessThan(300 * 35);
});

test.each(shells)('the package probe takes less than 500 ms under %s', async (shell) => {
  const result = await runOn(shell, pkg(['dpkg', 'konverge-nonsense']).probe.script);
  expect(result.code).toBe(0);
  expect(result.ms).toBeLessThan(500);
});

test('the live view does not block the event loop with 100 hosts × 40 events', async () => {
  const stdout = fakeStream({ isTTY: true, rows: 50 });
  const view = createView({ json: false, plain: false, verbose: false, diff: false, check: false, env: {}, stdout });
  const hosts = Array.from({ length: 100 }, (_, i) => `k8s-wn${i}`);
  view.show({ type: 'run-start', playbook: 'site', check: false, hosts, at: 0 });
  await pause(50);
  const stopWatch = watchLoop();
  for (let i = 0; i < 40; i += 1) {
    for (const host of hosts) {
      const line = `line ${i} of the output`;
      view.show({ type: 'output', host, role: 'kubeadm-join', what: 'kubeadm join', line, at: i });
    }
    await pause(15);
  }
  await pause(150);
  const loop = stopWatch();
  view.show({ type: 'run-end', recap: hosts.map((host) => hostRecap(host)), exitCode: 0, ms: 1, at: 1 });
  await view.close();
  // CPU time of this process, so other processes do not count.
  expect(loop.busyInAll).toBeGreaterThan(10);
  expect(loop.busy).toBeLessThan(50);
  expect(stdout.text().includes('line 39')).toBe(true);
});
