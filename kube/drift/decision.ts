// Decides whether a difference in what kubeadm wrote is repaired, kept or refused. See docs/operations/drift.md.

import type { AnyResource, Context } from '../../lib/index.ts';
import { fault, isAccepted, type RecordEntry, refuseFault, roleRecord } from '../../lib/internal.ts';

export interface Drift {
  /** A path, or the name of what is in the cluster. It is the key of a record, and must never change. */
  readonly subject: string;
  /** One sentence for each difference, without values. Empty if the subject is as the project describes it. */
  readonly problems: readonly string[];
  /**
   * - `damage`: a program cannot work with it.
   * - `edit`: it works, and somebody may depend on it.
   * - `remnant`: like `edit`, but an earlier run of konverge may have left it, so it is never refused.
   */
  readonly kind: 'damage' | 'edit' | 'remnant';
}

export interface DriftPolicy {
  readonly repairDrift: boolean | undefined;
  /** Whether the project accepts `kubeadm-drift`. */
  readonly acceptsEdits: boolean;
  /** Whether an earlier run has found the subject without a difference, so that this one is newer. */
  readonly wasClean: boolean;
}

type Decision = 'repair' | 'keep' | 'refuse';

export function decideDrift(kind: Drift['kind'], { repairDrift, acceptsEdits, wasClean }: DriftPolicy): Decision {
  if (kind === 'damage') return repairDrift === false ? 'refuse' : 'repair';
  if (repairDrift !== undefined) return repairDrift ? 'repair' : 'keep';
  if (acceptsEdits) return 'keep';
  if (wasClean) return 'repair';
  return kind === 'edit' ? 'refuse' : 'keep';
}

const driftId = 'kubeadm-drift';

/** Lists the subjects that were clean when this host last compared them. Only an unset `repairDrift` needs it. */
const record = roleRecord('kubeadm-drift');

const toEntries = (subjects: readonly string[]): readonly RecordEntry[] =>
  subjects.map((name) => ({ type: 'clean', name }));

/** For subjects that have no difference, or that kubeadm is about to write. */
export const recordedAsClean = (repairDrift: boolean | undefined, subjects: readonly string[]): AnyResource | false =>
  repairDrift === undefined && subjects.length > 0 && record.add(toEntries(subjects));

/** Reads the record only if the decision depends on it. */
async function decideAll(
  context: Context,
  repairDrift: boolean | undefined,
  drifts: readonly Drift[],
): Promise<Partial<Record<Decision, readonly Drift[]>>> {
  const needsRecord = repairDrift === undefined && drifts.some(({ kind }) => kind !== 'damage');
  const clean = needsRecord ? (await record.read(context)).map(({ name }) => name) : [];
  const acceptsEdits = isAccepted(driftId, context.host.name);
  return Object.groupBy(drifts, ({ kind, subject }) =>
    decideDrift(kind, { repairDrift, acceptsEdits, wasClean: clean.includes(subject) }),
  );
}

/** Whether an edit of the subject would be undone. */
export const undoesEdits = async (
  context: Context,
  repairDrift: boolean | undefined,
  subject: string,
): Promise<boolean> => 'repair' in (await decideAll(context, repairDrift, [{ subject, problems: [], kind: 'edit' }]));

/**
 * Returns the subjects that the caller must repair. It notes the differences that stay, and records the clean subjects.
 * @throws Refused if the operator must decide, or has turned off the repair of damage
 */
export async function selectRepairs(
  context: Context,
  repairDrift: boolean | undefined,
  compared: readonly Drift[],
): Promise<ReadonlySet<string>> {
  const drifts = compared.filter(({ problems }) => problems.length > 0);
  const { repair = [], keep = [], refuse = [] } = await decideAll(context, repairDrift, drifts);

  const { damage = [], edit = [] } = Object.groupBy(refuse, ({ kind }) => kind);
  refuseDamage(listProblems(damage), 'to let site restore it, set kubeadm.repairDrift: true, or remove that var');
  refuseEarlierEdits(listProblems(edit));
  for (const problem of listProblems(keep))
    context.note(`${problem}; to let site restore it, set kubeadm.repairDrift: true`, { id: driftId });

  const clean = compared.filter((drift) => !drifts.includes(drift));
  const updates = [
    recordedAsClean(repairDrift, listSubjects(clean)),
    // An edit that the operator has kept must not be undone when the var is removed.
    keep.length > 0 && record.drop(toEntries(listSubjects(keep))),
  ].filter((update) => update !== false);
  if (updates.length > 0) await context.ensure(updates);
  return new Set(listSubjects(repair));
}

const listProblems = (drifts: readonly Drift[]): readonly string[] => drifts.flatMap(({ problems }) => problems);
const listSubjects = (drifts: readonly Drift[]): readonly string[] => drifts.map(({ subject }) => subject);

/** For damage that the run leaves. @throws Refused if there is any, unless the fault is accepted */
export function refuseDamage(problems: readonly string[], fix: string): void {
  if (problems.length === 0) return;
  const refusal = refuseFault(fault('kubeadm-damage', { message: problems.join('; '), fix }));
  if (refusal !== undefined) throw refusal;
}

function refuseEarlierEdits(problems: readonly string[]): void {
  if (problems.length === 0) return;
  const refusal = refuseFault(
    fault('kubeadm-drift', {
      message: `${problems.join('; ')}; konverge has not seen it without this difference, which may be intended`,
      fix: 'move it to the vars, or set kubeadm.repairDrift: false to keep it, or true to undo it; `npx konverge site --check --diff -e kubeadm.repairDrift=true` shows all differences',
    }),
  );
  if (refusal !== undefined) throw refusal;
}
