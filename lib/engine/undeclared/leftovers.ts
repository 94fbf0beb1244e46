// Turns the entries that are no longer declared into the list of leftovers, and into faults for those that grant access.

import { type Fault, type FoundFault, fault } from '../../core/faults.ts';
import { redact } from '../../core/secret.ts';
import { printableJson } from '../../core/terminal.ts';
import type { Undeclared } from '../../report/events.ts';
import { undeclaredTitle } from '../../report/undeclared.ts';
import { subjectKey } from '../../resources/subjects/declared.ts';
import type { Presence } from '../../resources/subjects/presence.ts';
import { belongsTo, inRemovalOrder } from '../../resources/subjects/removal.ts';
import { userSubject } from '../../resources/subjects/subject.ts';
import { adviseOn } from './advice.ts';
import type { Entry } from './playbook-record.ts';

export interface ProbedEntry {
  readonly entry: Entry;
  readonly presence: Presence;
}

export interface Leftovers {
  readonly undeclared: readonly Undeclared[];
  readonly faults: readonly FoundFault[];
}

export const noLeftovers: Leftovers = { undeclared: [], faults: [] };

interface Declared {
  /** What the host's playbooks declare now. */
  readonly declared: readonly Entry[];
  /** The `subjectKey` of all that this run declares to be absent. */
  readonly absentKeys: ReadonlySet<string>;
  readonly hasDerivedId: boolean;
}

const mayBeForeign = 'another project of this name may have declared it; set konverge.id in package.json';

export function describeLeftovers(
  host: string,
  remaining: readonly ProbedEntry[],
  { declared, absentKeys, hasDerivedId }: Declared,
): Leftovers {
  const described = inRemovalOrder(remaining, ({ entry }) => entry).map(({ entry, presence }) => ({
    item: {
      host,
      role: entry.role,
      kind: entry.type,
      name: entry.name,
      ...(hasDerivedId && { keepReason: mayBeForeign }),
      ...adviseOn(withInheritedOrigin(entry, remaining), presence, declared),
    },
    entry,
    found: presence.fault ?? findKeyFault(entry, absentKeys),
  }));

  const safeToRemove = new Map(
    described.flatMap(({ entry, item }) => (item.keepReason === undefined ? [[subjectKey(entry), item] as const] : [])),
  );
  const findAccount = (entry: Entry): Undeclared | undefined => {
    const user = accountOf(entry);
    return user === undefined ? undefined : safeToRemove.get(subjectKey(userSubject(user)));
  };

  return {
    undeclared: described.flatMap(({ entry, item }) => (findAccount(entry) === undefined ? item : [])),
    faults: described.flatMap(({ entry, item, found }) =>
      // An entry without a removal is invalid.
      found === undefined || item.removal === undefined
        ? []
        : { fault: { ...found, fix: describeFix(item, findAccount(entry)) }, scope: { host, role: item.role } },
    ),
  };
}

/** A grant that has come with a restore was found, but the line for its user works only after its own. */
function withInheritedOrigin(entry: Entry, remaining: readonly ProbedEntry[]): Entry {
  if (entry.origin === 'created' || entry.removal === undefined) return entry;
  const isOwn = remaining.some(({ entry: other }) => other.origin === 'created' && belongsTo(entry, other));
  return isOwn ? { ...entry, origin: 'created' } : entry;
}

/** Returns the user whose removal also removes the entry. A key with a `path` stays in that file. */
function accountOf({ type, removal, details: { user, path } = {} }: Entry): string | undefined {
  return ['membership', 'key'].includes(type) && removal === undefined && path === undefined ? user : undefined;
}

/** The key of a user who is declared absent admits nobody, unless other users may share its file. */
function findKeyFault({ type, name, removal, details = {} }: Entry, absent: ReadonlySet<string>): Fault | undefined {
  if (type !== 'key' || removal !== undefined) return undefined;
  const { user = '', path } = details;
  const isOwnFile = path === undefined || path.split(/[/.]/).includes(user);
  if (isOwnFile && absent.has(subjectKey(userSubject(user)))) return undefined;
  return fault('undeclared-key', { message: `the key ${name} is no longer declared, but has not been removed` });
}

function describeFix(item: Undeclared, { removal, keepReason, caution }: Undeclared = item): string {
  const remarks = [...new Set([keepReason, caution])].filter(Boolean).join('; ');
  const name = printableJson(JSON.stringify(redact(undeclaredTitle(item))));
  return `if your checkout is up to date, remove it with ${removal}${remarks && ` (${remarks})`}; to keep it, add ${name} to konverge.accept`;
}
