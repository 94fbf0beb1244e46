import { expect } from 'vitest';
import type { Finding } from '../../../cluster/core/status.ts';
import { resetHosts, useShape } from '../../e2e/cluster.ts';
import type { Cluster, CommandLine } from './cluster.ts';
import { createCanary } from './invariants.ts';
import type { Step } from './scenario.ts';

/** `npx tsx playbooks/NAME.ts` in the checkout, with the shape of the step as its inventory. */
export const inCheckout: CommandLine = {
  cwd: '.',
  args: (command, state) => ['--import', 'tsx', `playbooks/${command}.ts`, ...useShape(state.shape)],
};

export const buildCluster: Step = {
  title: 'site builds the cluster',
  isOutage: true,
  run(cluster) {
    resetHosts(cluster.shape);
    cluster.run('site');
    createCanary(cluster);
  },
};

/** Expects that `status` names the host and the cause in its first finding, within 30 s. Returns that finding. */
export function expectCause(cluster: Cluster, host: string, cause: RegExp): Finding {
  const start = performance.now();
  const [first] = cluster.status().findings;
  const seconds = (performance.now() - start) / 1000;
  process.stdout.write(`status after ${seconds.toFixed(1)} s: ${first?.message}\n  ${first?.mend}\n`);
  expect(first).toMatchObject({ severity: 'error', host, message: expect.stringMatching(cause) });
  expect(seconds, 'seconds of status').toBeLessThan(30);
  return first ?? expect.unreachable();
}

/** Runs exactly the command that a finding prints. */
export function repair(cluster: Cluster, { command = 'no command', mend }: Finding): void {
  expect(mend).toContain(command);
  const [name = '', ...args] = command.replace(/^npx konverge /, '').split(' ');
  if (name === 'kubectl') cluster.kubectl(args.join(' '));
  else cluster.run(name, ...args);
}

/** Expects that `site` fails only this host, with this text, and before its shortest full timeout of 180 s. */
export function expectEarlyFailure(cluster: Cluster, host: string, text: string): void {
  const { failures, seconds } = cluster.attempt('site');
  process.stdout.write(`site after ${seconds.toFixed(0)} s: ${failures[0]?.error.message}\n`);
  expect(failures.map((failure) => failure.host)).toEqual([host]);
  expect(JSON.stringify(failures)).toContain(text);
  expect(seconds, 'seconds of site').toBeLessThan(180);
}

/** Waits for the Nodes and pods that start again after a repair. */
export function awaitRecovery(cluster: Cluster): void {
  cluster.run('verify', '-e', 'verify.standaloneSeconds=300');
}
