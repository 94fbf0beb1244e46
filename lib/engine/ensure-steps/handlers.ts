import type { AnyResource } from '../../resources/contract.ts';
import { prepareChange } from '../../resources/handlers/watch.ts';
import { notifiesFrom } from '../../resources/notifying-changes.ts';
import { resourceTitle } from '../results.ts';
import { collectWatches } from '../watches.ts';
import { createWriter } from '../writer.ts';
import { type EnsureCall, type Item, resourcesOf } from './call.ts';
import { repeatAfterLoss } from './lost-command.ts';

/** Whether an apply from the item's state concerns handlers. */
export const notifies = ({ prior }: EnsureCall, { resource, state }: Item): boolean =>
  notifiesFrom(resource, state, prior);

/** Records a change on the host before it is made, if a handler depends on it. */
export async function notifyHandlers({ context, items }: EnsureCall, resource: AnyResource): Promise<void> {
  const watch = collectWatches(resourcesOf(items), context.watches).get(resourceTitle(resource));
  if (watch === undefined) return;
  const prepare = (): Promise<void> => {
    const writer = createWriter(context.session, [], () => {});
    return prepareChange(writer, { ...watch, resource }, watch.handlers);
  };
  await repeatAfterLoss(prepare);
}
