// Finds what a step would download, by running its role with real reads and an `ensure` that changes nothing.

import { getOrAdd } from '../core/objects.ts';
import type { Context, HostHandle, PreparedStep, Step } from '../play/role.ts';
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
      return probe.parse(await getOrAdd(outputs, `${host.name} ${script.text}`, readOutput));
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

const skipAll = (resources: readonly unknown[]) =>
  Promise.resolve(resources.map(() => ({ status: 'ok' as const, out: undefined })));

/** The role is abandoned at its first `ensure` with a download, because what follows may need the files. */
function listDownloads(context: Context, step: BoundStep): Promise<readonly Download[]> {
  const { host, facts, read, factsOfAll, inventory, failedHosts = new Set<string>() } = context;
  return new Promise((resolve, reject) => {
    const found: Download[] = [];
    const ensure = createEnsure((resources) => {
      const downloads = resources.flatMap((resource) => downloadOf(resource) ?? []);
      if (downloads.length === 0) return skipAll(resources);
      resolve([...found, ...downloads]);
      return new Promise(() => undefined);
    });
    const on: Context['on'] = async (name) => ({ ...(await context.on(name)), ensure: createEnsure(skipAll) });
    async function use(used: Step): Promise<void> {
      const prepare = (): PreparedStep => used.prepare(host, inventory);
      if (used.isFor(host)) found.push(...(await listDownloads(context, { dir: used.dir, prepare })));
    }
    const operations = { host, facts, read, factsOfAll, ensure, on, note: () => undefined };
    const dryRun = { ...buildContext({ check: true, inventory, failedHosts }, step, operations), use };
    step
      .prepare()
      .run(dryRun)
      .then(() => resolve(found), reject);
  });
}
