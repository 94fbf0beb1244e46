import type { Change } from '../resources/contract.ts';
import { unreadableNoteId } from '../resources/records/store.ts';
import { failedJobNoteId } from '../resources/schedule/job.ts';
import { type EventOfType, isChange, type RunEvent } from './events.ts';

/** Plans and JSON events identify a mark only by its text. */
export const isPackageMark = ({ path }: Change): boolean => /^mark \S+ as manually installed$/.test(path);

/** Whether a dry run has found a difference from the declared state. A package that only lacks its mark is as declared. */
export function showsDrift({ status, changes }: Pick<EventOfType<'resource'>, 'status' | 'changes'>): boolean {
  return isChange({ status }) && (changes.length === 0 || !changes.every(isPackageMark));
}

/** A dry run in stages checks only the first. The later ones are changes even if that has none. */
export const laterStepsNoteId = 'later-steps';

/** With an unreadable record, the run cannot tell what is left on the host. A failed job must not fail the run that repairs it. */
export const driftNoteIds: readonly string[] = [unreadableNoteId, failedJobNoteId, laterStepsNoteId];

/** Whether the event fails `--check --exit-code`. */
export const failsDriftCheck = (event: RunEvent): boolean =>
  event.type === 'resource' ? showsDrift(event) : event.type === 'note' && driftNoteIds.includes(event.id ?? '');
