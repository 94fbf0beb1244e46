import type { Context, HostHandle, HostView } from '../index.ts';
import { isHostError } from '../internal.ts';

/** What one of several hosts said. */
export interface HostQueryResult<T> {
  readonly host: HostView;
  readonly reach: HostHandle | undefined;
  /** undefined = it cannot be had: the host is away, lets nobody in, or is locked by another run */
  readonly answer: T | undefined;
}

/**
 * Asks all these hosts the same, all at once; this host may be among them. One that is away says nothing here: it fails for
 * itself, with its own reason. @throws what says nothing of a host: a mistake in the question, an interrupted run
 */
export function queryHosts<T>(
  context: Context,
  hosts: readonly HostView[],
  question: (reach: HostHandle) => T | Promise<T>,
): Promise<readonly HostQueryResult<T>[]> {
  return Promise.all(
    hosts.map(async (host) => {
      const reach = await tryConnect(context, host.name);
      return { host, reach, answer: reach && (await ifReachable(async () => question(reach))) };
    }),
  );
}

/** All hosts but the one whose turn it is. */
export const listOtherHosts = (context: Context, hosts: readonly HostView[] = context.inventory): readonly HostView[] =>
  hosts.filter(({ name }) => name !== context.host.name);

/** The host itself, or another one; undefined when it cannot be reached. */
export function tryConnect(context: Context, name: string): Promise<HostHandle | undefined> {
  return name === context.host.name ? Promise.resolve(context) : ifReachable(() => context.on(name));
}

/** The answer of another host, or undefined when it cannot be had: unreachable, no login, locked by another run. */
export async function ifReachable<T>(ask: () => Promise<T>): Promise<T | undefined> {
  try {
    return await ask();
  } catch (error) {
    if (isHostError(error)) return undefined;
    throw error;
  }
}

/** Questions that do not wait for each other are foreseen in one trip. Neither is under way afterwards, also when one fails. */
export async function awaitBoth<A, B>(a: Promise<A>, b: Promise<B>): Promise<readonly [A, B]> {
  await Promise.allSettled([a, b]);
  return [await a, await b];
}
