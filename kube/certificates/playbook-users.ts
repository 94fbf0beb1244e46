// The record of the role kubeconfig without `undoDropped`. Each playbook has its own entries, so none undoes what another declares.

import { currentRun } from '../../lib/core/run.ts';
import type { AnyResource, Context } from '../../lib/index.ts';
import { type RecordEntry, roleRecord, runState } from '../../lib/internal.ts';

const record = roleRecord('kubeconfig-playbooks');

/** The different lists of users that the run has declared, by host. */
const declaredLists = runState((): Map<string, Set<string>> => new Map());

export interface PlaybookUsers {
  /** Goes before the files are copied. */
  readonly recorded: AnyResource;
  /** The users that this playbook has listed before, but does not now. */
  readonly dropped: readonly string[];
  /** The users that other playbooks list. */
  readonly ofOthers: readonly string[];
  readonly forget: (users: readonly string[]) => AnyResource;
}

export async function readPlaybookUsers(context: Context, users: readonly string[]): Promise<PlaybookUsers> {
  const playbook = currentRun().playbook ?? '';
  const type = `user of ${playbook}`;
  const toEntries = (names: readonly string[]): readonly RecordEntry[] => names.map((name) => ({ type, name }));
  const lists = declaredLists().getOrInsertComputed(context.host.name, () => new Set<string>());
  lists.add(users.toSorted().join());

  const entries = await record.read(context);
  // One of several uses cannot tell a dropped user from one that a later use lists.
  const severalUses = { type: 'several uses', name: playbook };
  const hasSeveralUses =
    lists.size > 1 || entries.some((each) => each.type === severalUses.type && each.name === playbook);
  const { own = [], others = [] } = Object.groupBy(
    entries.filter((entry) => entry.type !== severalUses.type),
    (entry) => (entry.type === type ? 'own' : 'others'),
  );

  return {
    recorded: record.add([...toEntries(users), ...(hasSeveralUses ? [severalUses] : [])]),
    dropped: hasSeveralUses ? [] : own.map(({ name }) => name).filter((name) => !users.includes(name)),
    ofOthers: others.map(({ name }) => name),
    forget: (names) => record.drop(toEntries(names)),
  };
}
