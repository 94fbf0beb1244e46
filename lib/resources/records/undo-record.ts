// The record of a role with `undoDropped`. All playbooks share it, so one can undo what another has set.

import { z } from 'zod';
import { currentRun } from '../../core/run.ts';
import { type RoleRecord, roleRecord } from './role-record.ts';
import { entryKey, type RecordEntry } from './store.ts';

/** The entries of 0.17 and 0.18 name no playbook. */
const withPlaybook = z.object({ name: z.string(), playbook: z.string() });

/** Like `roleRecord`, with a note when a run drops the entries of another playbook. */
export function undoRecord(name: string): RoleRecord {
  const record = roleRecord(name);
  return {
    ...record,
    add: (entries) => record.add(entries.map((entry) => ({ ...entry, playbook: currentRun().playbook }))),
    drop(entries) {
      const drop = record.drop(entries);
      return {
        ...drop,
        async apply(host, state, prior) {
          await drop.apply(host, state, prior);
          for (const text of describeForeign(entries, state.entries)) host.note?.(text, 'undone-for-other-playbook');
        },
      };
    },
  };
}

function describeForeign(dropped: readonly RecordEntry[], stored: readonly RecordEntry[]): readonly string[] {
  const keys = new Set(dropped.map(entryKey));
  return stored
    .filter((entry) => keys.has(entryKey(entry)))
    .flatMap((entry) => withPlaybook.safeParse(entry).data ?? [])
    .filter(({ playbook }) => playbook !== currentRun().playbook)
    .map(
      ({ name, playbook }) =>
        `this run has undone the setting for ${name}, which the playbook ${playbook} had made; if both playbooks use this role with different vars, set undoDropped: undefined in one of them`,
    );
}
