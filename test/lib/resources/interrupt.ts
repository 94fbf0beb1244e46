import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { AnyResource } from '../../../lib/resources/contract.ts';
import { localWriter, noPriorChanges, probeOn } from '../../support/resource-harness.ts';
import type { Machine } from './machine.ts';

/** Expects that `--check` lists `changes`, that the run reports the same, and that a second run finds nothing. */
export async function expectChanges(host: Machine, resource: AnyResource, changes: readonly string[]): Promise<void> {
  expect(await host.check(resource)).toEqual(changes);
  expect(await host.ensure(resource)).toEqual(changes);
  expect(await host.check(resource)).toEqual([]);
}

/**
 * Returns a directory for PATH, in which each start of one of the programs counts as a step in `$MEMORY/steps`. From step
 * `$KILL_AT` on, `action` runs before the program. By default it kills the process group.
 */
export async function countSteps(host: Machine, programs: readonly string[], action = 'kill -KILL 0'): Promise<string> {
  const bin = join(host.memory, 'counting');
  await rm(bin, { recursive: true, force: true });
  await mkdir(bin);
  for (const path of programs) {
    const script = `#!/bin/sh
if [ "$KILL_AT" ]; then
  echo >>"$MEMORY/steps"
  [ "$(/usr/bin/wc -l <"$MEMORY/steps")" -lt "$KILL_AT" ] || { ${action}; }
fi
exec ${path} "$@"
`;
    await writeFile(join(bin, path.split('/').at(-1) ?? ''), script, { mode: 0o755 });
  }
  return bin;
}

interface Interruption {
  /** The programs, by absolute path, before each start of which the apply is killed. */
  readonly programs: readonly string[];
  /** Restores the state that the resource has to change. */
  readonly reset: () => Promise<unknown>;
  /** Asserts the desired state, without the resource's own probe. */
  readonly verify: () => Promise<unknown>;
}

/** Kills the apply at its first step, at its second and so on, and repeats the run each time. Returns the number of kills. */
export async function killAtEachStep(
  host: Machine,
  resource: AnyResource,
  { programs, reset, verify }: Interruption,
): Promise<number> {
  const bin = await countSteps(host, programs);
  const { path = [], env, wrap = [] } = host.environment;
  for (let step = 1; ; step++) {
    await reset();
    await writeFile(join(host.memory, 'steps'), '');
    const state = await probeOn('dash', resource, host.environment);
    expect(resource.diff(state, noPriorChanges)).not.toEqual([]);
    const counted = { path: [bin, ...path], env: { ...env, KILL_AT: `${step}` }, wrap: [...wrap, 'setsid', '--wait'] };
    const wasKilled = await resource.apply(localWriter('dash', counted), state, noPriorChanges).then(
      () => false,
      (error: Error) => (/\(exit (9|137)\)/.test(error.message) ? true : Promise.reject(error)),
    );
    const predicted = await host.check(resource);
    expect(await host.ensure(resource), `after step ${step}`).toEqual(predicted);
    await verify();
    if (!wasKilled) return step - 1;
  }
}
