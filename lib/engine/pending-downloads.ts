// Finds what a step would download, by running its role with real reads and an `ensure` that changes nothing.

import type { Context, HostHandle, PreparedStep, RoleContext, Step } from '../play/role.ts';
import { type Download, downloadOf, type ReadProbe } from '../resources/downloads.ts';
import { buildContext, createEnsure } from './context.ts';

/** A step with the vars of the current host. */
export interface BoundStep extends Pick<Step, 'dir'> {
  readonly prepare: () => PreparedStep;
}

/** Returns a context that runs each distinct read once. The engine takes a repeated read for polling, and drops its cache. */
export function withSingleReads(context: Context): Context {
  const outputs = new Map<string, Promise<Buffer>>();
  const readOnce =
    ({ host, read }: HostHandle): ReadProbe =>
    async (probe) => {
      const { script } = probe;
      const readOutput = () => read({ script, parse: (out) => out });
      return probe.parse(await outputs.getOrInsertComputed(`${host.name} ${script.text}`, readOutput));
    };
  const on: Context['on'] = (name) => context.on(name).then((other) => ({ ...other, read: readOnce(other) }));
  return { ...context, read: readOnce(context), on };
}

/** Lists the downloads that the host still needs for the step, and for the roles that it uses. */
export async function listPendingDownloads(context: Context, step: BoundStep): Promise<readonly Download[]> {
  const pending: Download[] = [];
  for (const download of await listDownloads(context, step))
    if (await download.isPending(context.read)) pending.push(download);
  return pending;
}

/** Runs the role until it ends, or until its first `ensure` with a download, because what follows may need the files. */
function listDownloads(context: Context, step: BoundStep): Promise<readonly Download[]> {
  return new Promise((resolve, reject) => {
    const ofUsedRoles: Download[] = [];
    const use = async (used: Step): Promise<void> => {
      if (used.isFor(context.host)) ofUsedRoles.push(...(await listDownloads(context, bindStep(context, used))));
    };
    const ensure = suspendAtDownloads((own) => resolve([...ofUsedRoles, ...own]));

    const running = step.prepare().run({ ...buildDryRunContext(context, step, ensure), use });
    running.then(() => resolve(ofUsedRoles), reject);
  });
}

const bindStep = ({ host, inventory }: Context, step: Step): BoundStep => ({
  dir: step.dir,
  prepare: () => step.prepare(host, inventory),
});

/** Returns an `ensure` that changes nothing. A call with downloads reports them, and does not return. */
const suspendAtDownloads = (report: (downloads: readonly Download[]) => void): Context['ensure'] =>
  createEnsure((resources) => {
    const downloads = resources.flatMap((resource) => downloadOf(resource) ?? []);
    if (downloads.length === 0) return skipAll(resources);

    report(downloads);
    return suspendRole();
  });

/**
 * Never settles, so no more code of the role runs. A rejection would run its `catch` and `finally` blocks, which could
 * declare a fallback or act on the controller. The promise keeps nothing alive: the suspended role is garbage collected.
 */
const suspendRole = (): Promise<never> => new Promise(() => undefined);

const skipAll = (resources: readonly unknown[]) =>
  Promise.resolve(resources.map(() => ({ status: 'ok' as const, out: undefined })));

/** Reads are real. Notes, and the resources for other hosts, are ignored. */
function buildDryRunContext(context: Context, step: BoundStep, ensure: Context['ensure']): RoleContext {
  const { host, facts, read, factsOfAll, inventory, failedHosts } = context;
  const on: Context['on'] = async (name) => ({ ...(await context.on(name)), ensure: createEnsure(skipAll) });
  const operations = { host, facts, read, factsOfAll, ensure, on, note: () => undefined };
  return buildContext({ check: true, inventory, failedHosts }, step, operations);
}
