import type { Emit } from '../engine/emit.ts';
import { createDeclarationTracker, type DeclarationTracker } from '../engine/undeclared/tracker.ts';
import type { StoredRecord } from '../resources/records/store.ts';

/** Keeps the records of test hosts in memory. Returns the function that starts a run. */
export function createTestRecords(): (playbook: string, check: boolean, emit: Emit) => DeclarationTracker {
  const byHost = new Map<string, Map<string, StoredRecord>>();
  const read = (host: string): Map<string, StoredRecord> => byHost.getOrInsertComputed(host, () => new Map());
  return (playbook, check, emit) =>
    createDeclarationTracker({
      owner: { project: 'test', playbook, file: '', inventory: '' },
      isGone: () => false,
      check,
      emit,
      read,
      write: async (_session, name, { entries, owner }) =>
        void read(owner.host).set(name, { status: 'valid', entries, owner }),
    });
}
