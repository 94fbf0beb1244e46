import { z } from 'zod';
import { badInput } from '../core/errors.ts';
import { didYouMean } from '../core/suggest.ts';
import type { Play } from '../play/play.ts';

/** The command-line flags that select what to run. Plans and journals store them. */
export const selectionSchema = z.object({
  tags: z.array(z.string()).readonly(),
  skipTags: z.array(z.string()).readonly(),
  limit: z.string().optional(),
  startAt: z.string().optional(),
});
export type SelectionFlags = z.infer<typeof selectionSchema>;

/** Drops everything before the first step of `role`. @throws BadInput if no play has that role */
export function startAtRole<V>(plays: readonly Play<V>[], role: string | undefined): readonly Play<V>[] {
  if (role === undefined) return plays;
  const index = plays.findIndex((play) => play.steps.some((step) => step.role === role));
  const first = plays[index];
  if (first === undefined) {
    const roles = [...new Set(plays.flatMap((play) => play.steps.map((step) => step.role)))];
    const suggestion = didYouMean(role, roles);
    throw badInput(`--start-at: role '${role}' is not among the selected roles`, {
      fix: `${suggestion === undefined ? '' : `${suggestion} `}roles in order: ${roles.join(', ')}`,
    });
  }
  const steps = first.steps.slice(first.steps.findIndex((step) => step.role === role));
  return [{ ...first, steps }, ...plays.slice(index + 1)];
}

/** @throws BadInput if selection flags are combined with `--plan` or `--resume`, which store their own selection */
export function assertNoSelectionFlags(flag: string, selection: SelectionFlags): void {
  const conflicting = [
    ...(selection.tags.length > 0 ? ['--tags'] : []),
    ...(selection.skipTags.length > 0 ? ['--skip-tags'] : []),
    ...(selection.limit === undefined ? [] : ['--limit']),
    ...(selection.startAt === undefined ? [] : ['--start-at']),
  ];
  if (conflicting.length === 0) return;
  throw badInput(`${flag} uses the stored selection and cannot be combined with ${conflicting.join(' and ')}`, {
    fix: `use ${flag} without ${conflicting.join(' and ')}`,
  });
}
