import type { Context, HostHandle, HostView, Probe } from '../lib/index.ts';
import { isHostError } from '../lib/internal.ts';

/** The result of a query on one host. */
interface HostQueryResult<T> {
  readonly host: HostView;
  readonly reach: HostHandle | undefined;
  /** Undefined if the host is unreachable, rejects the login or is locked by another run. */
  readonly answer: T | undefined;
}

/**
 * Runs a query on several hosts concurrently; the current host may be one of them. An unavailable host has no result
 * here, because it reports its own failure.
 * @throws errors that are not specific to a host, such as a bug in the query or an interrupted run
 */
export function queryHosts<T>(
  context: Context,
  hosts: readonly HostView[],
  query: (handle: HostHandle) => T | Promise<T>,
): Promise<readonly HostQueryResult<T>[]> {
  return Promise.all(
    hosts.map(async (host) => {
      const handle = await tryConnect(context, host.name);
      return { host, reach: handle, answer: handle && (await ifReachable(async () => query(handle))) };
    }),
  );
}

/** Returns every host except the current one. */
export const listOtherHosts = (context: Context, hosts: readonly HostView[] = context.inventory): readonly HostView[] =>
  hosts.filter(({ name }) => name !== context.host.name);

/** Returns a handle for the named host, or undefined if it is unavailable. */
export function tryConnect(context: Context, name: string): Promise<HostHandle | undefined> {
  return name === context.host.name ? Promise.resolve(context) : ifReachable(() => context.on(name));
}

/** Returns undefined if the query fails because its host is unreachable, rejects the login or is locked. */
export async function ifReachable<T>(query: () => Promise<T>): Promise<T | undefined> {
  try {
    return await query();
  } catch (error) {
    if (isHostError(error)) return undefined;
    throw error;
  }
}

/** Returns a function that runs a probe on a named host. Its result is undefined if that host is unavailable. */
export const readIfReachable =
  (context: Context) =>
  async <State>(name: string, probe: Probe<State>): Promise<State | undefined> => {
    const handle = await tryConnect(context, name);
    return handle && ifReachable(() => handle.read(probe));
  };

/** Awaits two independent queries, so that they are prefetched in one round trip. Both settle even if one fails. */
export async function awaitBoth<A, B>(a: Promise<A>, b: Promise<B>): Promise<readonly [A, B]> {
  await Promise.allSettled([a, b]);
  return [await a, await b];
}
