import { asKonvergeError } from '../core/errors.ts';
import { withSourceLocation } from './caller.ts';
import { contextFor, type RunState } from './context.ts';
import type { ConnectedHost } from './host-pool.ts';
import { type Inquiry, remembering } from './prefetch/probe-source.ts';
import type { HostStep } from './prepare.ts';
import type { Emit } from './emit.ts';

/** @throws what the role threw, with its place */
export async function runRole(run: RunState, opened: ConnectedHost, step: HostStep, inquiry?: Inquiry): Promise<void> {
  const { context, underWay } = contextFor(run, opened, step, inquiry);
  try {
    await step.prepared.run(context);
    await underWay.ended();
  } catch (error) {
    await underWay.ended().catch(() => undefined);
    throw withSourceLocation(asKonvergeError(error).at({ host: opened.host.name, role: step.role }));
  }
}

/**
 * Runs the role by what the run remembers of the host. true = that was all there is to do, and it has been said. If not, the
 * role would change something, has failed or waits for something: then nothing has been written or said, and it is to be
 * run anew, with questions that are asked when they are put.
 */
export async function nothingToDo(run: RunState, opened: ConnectedHost, step: HostStep): Promise<boolean> {
  const host = opened.host.name;
  const foreseen = run.probeCache.foreseen.get(host);
  if (foreseen === undefined || run.probeCache.isWritten(host)) return false;
  const held: Parameters<Emit>[0][] = [];
  const isDone = await new Promise<boolean>((resolve) => {
    const inquiry = remembering(run.probeCache, foreseen.since, () => resolve(false));
    const silent = { ...run, emit: (event: Parameters<Emit>[0]) => void held.push(event) };
    runRole(silent, opened, step, inquiry).then(
      () => resolve(true),
      () => resolve(false),
    );
  });
  if (isDone) for (const event of held) run.emit(event);
  return isDone;
}
