import { z } from 'zod';
import type { Context } from '../../lib/index.ts';

export const repairDrift = z
  .boolean()
  .optional()
  .describe('undo manual edits of what kubeadm wrote, instead of giving a note; default: false');

const listedDifferences = 5;

/**
 * Gives the note for drift that stays because `repairDrift` is off. `subject` is a path, or an object such as
 * `DaemonSet kube-system/kube-proxy`. `differences` names fields without their values, which may be secret.
 */
export function noteDrift(
  { note }: Pick<Context, 'note'>,
  subject: string,
  differences: readonly string[] | 'missing',
): void {
  const problem = differences === 'missing' ? 'is missing' : `differs from the project${listFields(differences)}`;
  note(`${subject} ${problem}; to let site restore it, set kubeadm.repairDrift: true`, { id: 'kubeadm-drift' });
}

function listFields(fields: readonly string[]): string {
  if (fields.length === 0) return '';
  const others = fields.length - listedDifferences;
  return ` in ${fields.slice(0, listedDifferences).join(', ')}${others > 0 ? ` and ${others} more` : ''}`;
}
