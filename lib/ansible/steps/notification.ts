// Links the changes of a step to konverge's handlers. See README.md.

import { posix } from 'node:path';
import type { Session } from '../../connection/session.ts';
import { createWriter } from '../../engine/writer.ts';
import { formerStampKey } from '../../migrations/handler-keys.ts';
import type { AnyResource } from '../../resources/contract.ts';
import { stampPathOfKey } from '../../resources/handlers/watch.ts';
import { sh } from '../../script/sh.ts';
import { statePath } from '../../script/state-dir.ts';

/** Returns the resource that represents a step in `restartOn` and `onChange`. It is never applied. */
export const stepResource = (id: string): AnyResource => ({
  kind: 'ansible',
  id,
  probe: { script: sh`:`, parse: () => undefined },
  diff: () => [],
  apply: () => Promise.resolve(),
});

/** A step does not know its handlers. They all read this stamp, and the probe in its name is a constant. */
const stampPath = (step: AnyResource): string => stampPathOfKey(formerStampKey(step));

const options = { what: 'record the change for its handlers' };

/** Marks the step as started, unless `check` is set. Returns whether an interrupted run has left that marker. */
export async function markStarted(session: Session, step: AnyResource, check: boolean): Promise<boolean> {
  const marker = statePath(`${stampPath(step)}.started`);
  const write = sh`mkdir -p ${statePath(posix.dirname(stampPath(step)))} && cat /proc/sys/kernel/random/uuid >${marker}`;
  const script = sh`[ ! -e ${marker} ] || echo found; ${check ? sh`:` : write}`;
  return (await createWriter(session, [], () => {}).run(script, options)).stdout.length > 0;
}

/** Turns the marker into the step's stamp, or removes it. */
export async function markFinished(session: Session, step: AnyResource, isChanged: boolean): Promise<void> {
  const stamp = statePath(stampPath(step));
  const script = isChanged ? sh`touch ${stamp}.started && mv -f ${stamp}.started ${stamp}` : sh`rm -f ${stamp}.started`;
  await createWriter(session, [], () => {}).run(script, options);
}
