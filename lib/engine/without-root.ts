// Runs on a host whose `become` method is `none`, and whose login user is not root.

import { asKonvergeError, type KonvergeError, refused } from '../core/errors.ts';
import {
  type AnyResource,
  type Change,
  type CommandResult,
  effectOf,
  type PriorChanges,
} from '../resources/contract.ts';
import { unreadableExitCode } from '../resources/needs-root.ts';
import { notifiesFrom } from '../resources/notifying-changes.ts';
import { nonEmptyLines } from '../resources/parse.ts';
import { type Script, sh } from '../script/sh.ts';
import { isWithoutRoot } from '../script/state-dir.ts';

export interface UnprivilegedUser {
  readonly uid: string;
  readonly name: string;
}

export const unprivilegedUserScript: Script = sh`! ${isWithoutRoot} || { id -u; id -un 2>/dev/null; }`;

/** Returns undefined for root. A uid may have no name, as in a container. */
export function parseUnprivilegedUser(result: CommandResult | undefined): UnprivilegedUser | undefined {
  const [uid, name] = nonEmptyLines(result?.stdout.toString() ?? '');
  return uid === undefined ? undefined : { uid, name: name ?? uid };
}

const becomeRoot = "log in as root, or set the host's become.method to 'sudo', 'doas' or 'su'";

interface ChangingResource {
  readonly resource: AnyResource;
  readonly changes: readonly Change[];
}

/** Returns the changes that `--check` would list, including those of handlers. */
export function predictChanges(
  resources: readonly AnyResource[],
  states: readonly unknown[],
  prior: PriorChanges,
): readonly ChangingResource[] {
  const notifying = new Set<AnyResource>();
  const predicted = {
    ...prior,
    check: true,
    changed: (other: AnyResource) => notifying.has(other) || prior.changed(other),
  };
  return resources.flatMap((resource, i) => {
    const changes = effectOf(resource) !== 'change' ? [] : resource.diff(states[i], predicted);
    if (changes.length === 0) return [];
    if (notifiesFrom(resource, states[i], predicted)) notifying.add(resource);
    return [{ resource, changes }];
  });
}

export interface ChangeForRoot {
  readonly resource: AnyResource;
  readonly error: KonvergeError;
  /** False if the difference may be due to a state that the user cannot read, in this or an earlier resource. */
  readonly isCertain: boolean;
}

/** Each connected host has its own user object. */
const withUnreadableState = new WeakSet<UnprivilegedUser>();

/** Returns the changes that the user cannot make. It takes at most one round trip. */
export async function findChangesForRoot(
  user: UnprivilegedUser,
  changing: readonly ChangingResource[],
  probe: (scripts: readonly Script[]) => Promise<readonly CommandResult[]>,
): Promise<readonly ChangeForRoot[]> {
  const checks = changing.flatMap(({ resource, changes }) =>
    resource.needsRoot === undefined ? [] : [{ resource, script: resource.needsRoot(changes) }],
  );
  const results = checks.length === 0 ? [] : await probe(checks.map(({ script }) => script));
  return checks.flatMap(({ resource }, i) => {
    const [reason] = nonEmptyLines(results[i]?.stdout.toString() ?? '');
    if (reason === undefined) return [];
    if (results[i]?.code === unreadableExitCode) withUnreadableState.add(user);
    const message = `this change needs root, but konverge runs as ${user.name}: ${reason}`;
    const error = refused(message, { fix: becomeRoot, touched: false });
    return [{ resource, error, isCertain: !withUnreadableState.has(user) }];
  });
}

const deniedPattern =
  /permission denied(?! \()|operation not permitted|must be (run as )?root|authentication required|failed to connect to (system scope )?bus/i;

/** Names the likely cause of a denial that no resource has foreseen. The "Permission denied (publickey)" of ssh is none. */
export function explainDenial(thrown: unknown, user: UnprivilegedUser | undefined): unknown {
  if (user === undefined) return thrown;
  const error = asKonvergeError(thrown);
  if (!deniedPattern.test(error.details.said ?? '')) return thrown;
  return error.with({ fix: `konverge runs as ${user.name}, without root: give that user access, ${becomeRoot}` });
}
