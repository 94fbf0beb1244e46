// Reads the saved state that an interrupted run, or a failed rollback, has left on a host. See README.md.

import { posix } from 'node:path';
import { isObject } from '../../core/objects.ts';
import { sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { statePath } from '../../script/state-dir.ts';
import type { Probe } from '../contract.ts';
import { backupRoot } from '../handlers/rollback.ts';
import { readFields } from '../parse.ts';
import { ownScript, rollbackDir } from './store.ts';

/** Who has saved an entry. Releases before 0.21 did not record that. */
export interface Owner {
  /** Identifies the resource. */
  readonly key: string;
  /** Identifies the group by its position in the playbook, and by its checks. */
  readonly place: string;
  readonly role: string;
}

export interface PendingEntry {
  readonly name: string;
  /** Whether the resource's `apply` has started. */
  readonly isApplied: boolean;
  readonly owner: Owner | undefined;
  /** The hashes of the paths that it has saved. */
  readonly copies: readonly string[];
  /** The previous state of a service. Undefined for other resources. */
  readonly service: { readonly wasRunning: boolean; readonly wasEnabled: boolean } | undefined;
}

export interface PendingRollback {
  /** The directory on the host. */
  readonly dir: string;
  /** Its last part. */
  readonly name: string;
  /** The time of the oldest entry. */
  readonly savedAt: Date | undefined;
  readonly entries: readonly PendingEntry[];
}

const definePrintPending = shellFile(new URL('./pending.sh', import.meta.url));

export const allPendingProbe = (): Probe<readonly PendingRollback[]> => ({
  script: ownScript(sh`${definePrintPending()}
print_pending ${statePath(backupRoot)}/group-*`),
  parse: (out) => parsePending(out.toString()),
});

/**
 * Reads the state of a group. An edit of the group can change its name, so it also takes a state that has one of its files.
 * @param names - of its state, the preferred one first
 * @param fileKeys - the `ownerKey` of each of its resources that writes files
 */
export function pendingProbe(
  names: readonly string[],
  fileKeys: readonly string[],
): Probe<PendingRollback | undefined> {
  const probe = allPendingProbe();
  const hasFile = ({ entries }: PendingRollback): boolean =>
    entries.some(({ owner, isApplied }) => isApplied && owner !== undefined && fileKeys.includes(owner.key));
  return {
    script: probe.script,
    parse(out) {
      const states = probe.parse(out);
      return names.flatMap((name) => states.filter((state) => state.name === name))[0] ?? states.find(hasFile);
    },
  };
}

export const isPendingRollback = (state: unknown): state is PendingRollback => isObject(state) && 'entries' in state;

/** Returns the `name` that the state of a group with this spelling has. */
export const stateName = (spelling: string): string => posix.basename(rollbackDir(spelling));

function parsePending(text: string): readonly PendingRollback[] {
  return splitSections(text, 'group').flatMap(([dir, body]) => {
    // A directory with a suffix is being removed.
    if (!/\/group-[\da-f]+$/.test(dir)) return [];

    const times = listValues(body, 'time').map((seconds) => new Date(Number(seconds) * 1000));
    const [savedAt] = times.filter((time) => time.getTime() > 0).toSorted((a, b) => a.getTime() - b.getTime());
    const entries = splitSections(body, 'entry').flatMap(([name, lines]) => parseEntry(name, lines));
    return { dir, name: posix.basename(dir), savedAt, entries };
  });
}

function parseEntry(name: string, text: string): readonly PendingEntry[] {
  if (!/^\w[\w-]*$/.test(name)) return [];

  const field = readFields(text.split('\n'), '=');
  const [, key, place, role] = /^(\w+) (\w+) (.*)$/.exec(field('owner') ?? '') ?? [];
  const owner = key === undefined || place === undefined || role === undefined ? undefined : { key, place, role };

  const active = field('ActiveState');
  const wasRunning = active === 'active' || active === 'reloading';
  const service = active === undefined ? undefined : { wasRunning, wasEnabled: field('UnitFileState') === 'enabled' };

  const copies = listValues(text, 'copy').filter((copy) => /^[\da-f]{32}$/.test(copy));
  return [{ name, isApplied: field('applied') !== undefined, owner, copies, service }];
}

/** Returns the value of each line `KEY=VALUE`, with the lines up to the next one. */
function splitSections(text: string, key: string): readonly (readonly [string, string])[] {
  const [, ...sections] = `\n${text}`.split(`\n${key}=`);
  return sections.map((section) => {
    const [value = '', ...rest] = section.split('\n');
    return [value, rest.join('\n')];
  });
}

const listValues = (text: string, key: string): readonly string[] => splitSections(text, key).map(([value]) => value);
