// What must hold before a resource can make its changes, and whether an earlier step of a dry run may see to it.

import { type AnyResource, type Diagnostic, type KonvergeError, refused, refuseFault } from '../../lib/index.ts';

export interface Requirement extends Diagnostic {
  /** Set if it is a fault, which the author can accept. */
  readonly id?: string;
  /** Describes the step that meets it. For a user or a database, it is the title of the resource that creates it. */
  readonly step: string;
  /** The kinds of resources that may meet it, besides those that run an unknown program. */
  readonly metBy?: RegExp;
}

/** Returns undefined for a fault that is accepted. */
export const toRefusal = ({ id, message, fix }: Requirement): KonvergeError | undefined =>
  id === undefined ? refused(message, { fix }) : refuseFault({ id, message, fix });

const titleOf = ({ kind, id }: AnyResource): string => `${kind} ${id}`;

const knownTitles =
  /^(?:(?:postgres|mysql)(?:User|Database|Grant|Server)\w* |(?:file|absent|directory|symlink|line|block|ini|certificate)(?:Absent)? |service postgresql@)/;

/**
 * With --check, the server lacks what the earlier resources would have created.
 * @returns what the changes depend on, or undefined if they are certain
 * @throws Refused if no earlier resource can meet a requirement
 */
export function predictRequirements(
  unmet: readonly Requirement[],
  earlier: readonly AnyResource[],
): string | undefined {
  const titles = new Set(earlier.map(titleOf));

  const doubts = unmet.flatMap((requirement) => {
    const { step, metBy, message } = requirement;
    if (titles.has(step)) return [];

    const cause = earlier.findLast((each) => metBy?.test(each.kind) === true || !knownTitles.test(titleOf(each)));
    if (cause !== undefined) return `${titleOf(cause)}, because ${message}`;

    const refusal = toRefusal(requirement);
    if (refusal !== undefined) throw refusal;
    return [];
  });
  return doubts.length === 0 ? undefined : doubts.join('; ');
}
