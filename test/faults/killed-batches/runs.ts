// Runs a playbook in a sandbox with the real session, lock and record, and ends it at a step of its batches.

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';
import { HostSession } from '../../../lib/connection/host-session.ts';
import * as localTransport from '../../../lib/connection/local-transport.ts';
import { interrupted } from '../../../lib/core/errors.ts';
import * as batchWrites from '../../../lib/engine/ensure-steps/batch-writes.ts';
import { type Step, sh } from '../../../lib/index.ts';
import { lines } from '../../../lib/script/sh.ts';
import { createProject } from '../../lib/engine/undeclared/project.ts';
import { countSteps } from '../../lib/resources/interrupt.ts';
import type { Machine } from '../../lib/resources/machine.ts';

/** Without the controller, the script goes on and keeps the lock. Without the script, the controller reconnects. */
export const victims = ['controller', 'script', 'both'] as const;

export interface Kill {
  readonly victim: (typeof victims)[number];
  /** The kill comes before this start of a counted program. */
  readonly step: number;
  /** Called while the script waits at that step. */
  readonly atStep: () => Promise<unknown>;
}

const waitForVerdict = ': >"$MEMORY/reached"; until [ -s "$MEMORY/verdict" ]; do sleep 0.02; done; . "$MEMORY/verdict"';

/** Returns the function that runs a role. Each start of one of `programs` by the writes of a batch is a step. */
export async function playbookOn(host: Machine, programs: readonly string[]) {
  const paths = await host.sh(sh`for name in ${programs}; do command -v "$name"; done`);
  const bin = await countSteps(host, paths.split('\n'), waitForVerdict);
  const [steps = '', reached = '', verdict = ''] = ['steps', 'reached', 'verdict'].map((name) =>
    join(host.memory, name),
  );
  const start = await createProject();
  const controller = interceptSessions(host);

  return async (role: Step, kill?: Kill) => {
    if (kill !== undefined) for (const path of [reached, verdict]) rmSync(path, { force: true });
    writeFileSync(steps, '');
    const step = kill?.step ?? 1_000_000;
    controller.beginBatchesWith(sh`export PATH=${bin}:"$PATH" MEMORY=${host.memory} KILL_AT=${step}`);

    const changed: string[] = [];
    const running = start([role], {
      onEvent(event) {
        if (event.type === 'resource' && event.status !== 'ok') changed.push(`${event.kind} ${event.id}`);
      },
    }).then(
      ({ failures }) => failures.map(({ error }) => error.message),
      (error: Error) => [error.message],
    );

    if (kill !== undefined) {
      while (!existsSync(reached)) {
        const errors = await Promise.race([running, sleep(10)]);
        if (errors !== undefined) throw new Error(`the run has ended before step ${step}: ${errors.join(', ')}`);
      }
      await kill.atStep();
      controller.beginBatchesWith(sh`:`);
      if (kill.victim !== 'script') controller.kill();
      writeFileSync(verdict, kill.victim === 'controller' ? ':' : 'kill -KILL 0');
    }
    return { errors: await running, changed, steps: readFileSync(steps).length };
  };
}

/** Leads local sessions into the sandbox. A killed controller is simulated: its session sends nothing more. */
function interceptSessions({ environment: { wrap = [] } }: Machine) {
  const { dialLocal, spawnLocalProgram } = localTransport;
  const { sendBatch } = batchWrites;
  const [run, close] = [Reflect.get(HostSession.prototype, 'run'), Reflect.get(HostSession.prototype, 'close')];
  const killed = new WeakMap<HostSession, Promise<unknown>>();
  const closing: Promise<unknown>[] = [];
  let isInBatch = false;
  let batchPrelude = sh`:`;
  let kill = (): void => {};
  onTestFinished(async () => {
    await Promise.all(closing);
    vi.restoreAllMocks();
  });

  const env = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' };
  const exec = async (command: string) => spawnLocalProgram(['env', ...wrap, 'sh', '-c', command], { env });
  vi.spyOn(localTransport, 'dialLocal').mockImplementation(async () => ({ ...(await dialLocal()), exec }));

  vi.spyOn(batchWrites, 'sendBatch').mockImplementation((...args) => {
    isInBatch = true;
    return sendBatch(...args).finally(() => (isInBatch = false));
  });

  vi.spyOn(HostSession.prototype, 'run').mockImplementation(function (this: HostSession, scripts, options = {}) {
    if (killed.has(this)) return Promise.reject(interrupted('killed'));
    if (!isInBatch || options.repeatable === true) return run.call(this, scripts, options);

    const running = run.call(this, scripts, { ...options, prelude: lines(batchPrelude, options.prelude ?? sh``) });
    const { promise: ended, reject } = Promise.withResolvers<never>();
    kill = () => {
      killed.set(this, Promise.allSettled([running]));
      reject(interrupted('killed'));
    };
    return Promise.race([running, ended]);
  });

  // `close` would end the script that is still running.
  vi.spyOn(HostSession.prototype, 'close').mockImplementation(async function (this: HostSession) {
    const script = killed.get(this);
    if (script === undefined) return close.call(this);
    closing.push(script.then(() => close.call(this)));
  });

  return { beginBatchesWith: (prelude) => void (batchPrelude = prelude), kill: () => kill() };
}
