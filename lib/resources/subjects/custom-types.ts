// A record holds no code, so the module of a custom resource says how to find and to remove its subjects.

import { badInput } from '../../core/errors.ts';
import type { Probe, Subject } from '../contract.ts';

/** The subjects that these functions get may come from a host's record. If one throws, its answer counts as unknown. */
export interface SubjectType {
  /** The `type` of its subjects. */
  readonly type: string;
  /**
   * Returns a probe that tells whether the subject exists, or undefined if the host cannot tell. It runs before a new subject
   * is applied, and for each leftover. `declared` then lists the project's subjects: answer false if one is another name for it.
   */
  readonly exists?: (subject: Subject, declared: readonly Subject[]) => Probe<boolean | undefined>;
  /** The types whose subjects must be removed before those of this type. */
  readonly removeAfter?: readonly string[];
  /** Whether the subject cannot outlast the other one, as a grant its user. If konverge has created that, both are its own. */
  readonly belongsTo?: (subject: Subject, other: Subject) => boolean;
  /** How to remove a subject that has no `removal`, such as `certbot delete --cert-name shop`. It is printed in a comment. */
  readonly manualRemoval?: (subject: Subject) => string;
}

const types = new Map<string, SubjectType>();

/** Describes a custom type of subjects. Call it at the top level of the module that defines their resource. @throws BadInput */
export function defineSubjectType(definition: SubjectType): void {
  const { type, removeAfter = [] } = definition;
  const cyclic = removeAfter.find((other) => other === type || listRemovedBefore(other).includes(type));
  if (cyclic !== undefined)
    throw badInput(`the subject types ${type} and ${cyclic} must each be removed after the other`, {
      fix: 'correct their removeAfter',
    });

  types.set(type, definition);
}

export const findSubjectType = (type: string): SubjectType | undefined => types.get(type);

/** Follows `removeAfter`. The list of a type is longer than that of each type in it. */
export const listRemovedBefore = (type: string): readonly string[] =>
  (types.get(type)?.removeAfter ?? []).flatMap((other) => [other, ...listRemovedBefore(other)]);
