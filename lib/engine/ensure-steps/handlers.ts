import { memoizeWeakly } from '../../core/memoize.ts';
import type { AnyResource, Watch } from '../../resources/contract.ts';
import {
  copyStamp,
  type Handler,
  hasFreeId,
  listPrepareScripts,
  prepareChange,
  stampKey,
} from '../../resources/handlers/watch.ts';
import { notifiesFrom } from '../../resources/notifying-changes.ts';
import { lines, type Script } from '../../script/sh.ts';
import { resourceTitle } from '../results.ts';
import { type CollectedWatch, collectWatches, findHandlers, identify, mergeWatches } from '../watches.ts';
import { createWriter } from '../writer.ts';
import { type EnsureCall, type EnsureContext, type Item, resourcesOf } from './call.ts';
import { repeatAfterLoss } from './lost-command.ts';

/** Whether an apply from the item's state concerns handlers. */
export const notifies = ({ prior }: EnsureCall, { resource, state }: Item): boolean =>
  notifiesFrom(resource, state, prior);

const watchesOfCall = memoizeWeakly(({ items }: EnsureCall) => collectWatches(resourcesOf(items)));

function findWatchOfRole(call: EnsureCall, resource: AnyResource): CollectedWatch | undefined {
  const title = resourceTitle(resource);
  const own = watchesOfCall(call).get(title);
  const known = call.context.watches?.get(title);
  return own === undefined ? known : mergeWatches(known, own);
}

/** Returns what the known handlers need before the change. Those of other roles get only their stamps. */
function findWatch(
  call: EnsureCall,
  resource: AnyResource,
): (Watch & { readonly handlers: readonly Handler[] }) | undefined {
  const { role, listWatchesOfRoles } = call.context;
  const own = findWatchOfRole(call, resource);
  const others = findHandlers(listWatchesOfRoles?.() ?? [], resource);
  if (own === undefined && others.length === 0) return undefined;

  const handlers = (own?.handlers ?? []).map(({ kind, id, isPerRole }) => ({
    kind,
    id,
    role: isPerRole ? role : undefined,
  }));
  const stamp = own?.stamp === true || others.length > 0;
  return { resource, stamp, backup: own?.backup === true, handlers: [...handlers, ...others] };
}

/** Records a change on the host before it is made, if a handler depends on it. */
export async function notifyHandlers(call: EnsureCall, resource: AnyResource): Promise<void> {
  const watch = findWatch(call, resource);
  if (watch === undefined) return;
  const { session, stamped } = call.context;
  await repeatAfterLoss(() =>
    prepareChange(
      createWriter(session, [], () => {}),
      watch,
      watch.handlers,
    ),
  );
  if (watch.stamp && hasFreeId(resource))
    stamped?.set(
      identify(resource),
      watch.handlers.map((handler) => stampKey(resource, handler)),
    );
}

/** Returns the scripts that `notifyHandlers` runs. */
export function listNotifyScripts(call: EnsureCall, resource: AnyResource): readonly Script[] {
  const watch = findWatch(call, resource);
  return watch === undefined ? [] : listPrepareScripts(watch, watch.handlers);
}

/** Passes this run's stamps on to handlers that were unknown at the change, such as those that follow a `read`. */
export async function notifyLateHandlers(context: EnsureContext, resources: readonly AnyResource[]): Promise<void> {
  const { session, stamped } = context;
  if (stamped === undefined || stamped.size === 0) return;

  const missing = resources.flatMap((handler) =>
    (handler.watches ?? []).flatMap(({ resource }) => {
      const identity = identify(resource);
      const written = stamped.get(identity) ?? [];
      const [source] = written;
      const key = stampKey(resource, handler);
      return source === undefined || written.includes(key) ? [] : [{ identity, source, key }];
    }),
  );
  if (missing.length === 0) return;

  const script = lines(...missing.map(({ source, key }) => copyStamp(source, key)));
  const copy = () => createWriter(session, [], () => {}).run(script, { what: 'record a change for its handlers' });
  await context.beforeApply();
  await repeatAfterLoss(copy).finally(() => context.afterApply());
  for (const { identity, key } of missing) stamped.set(identity, [...(stamped.get(identity) ?? []), key]);
}
