import type { Resource } from '../../lib/resources/contract.ts';
import type { TextState } from '../../lib/resources/files/edit.ts';

export const stateOfText = (text: string, mode = 0o644) =>
  ({ type: 'file', mode, owner: 'root', group: 'root', uid: '0', gid: '0', content: Buffer.from(text) }) as const;

/** Returns what a run makes of a world-readable file with this text, without a host. */
export function editText(resource: Resource<TextState>, before: string) {
  const refusal = resource.refuse?.(stateOfText(before));
  if (refusal !== undefined) return { after: before, notes: [], refusal: refusal.message };
  const after = resource.diff(stateOfText(before), { changed: () => false })[0]?.text?.after ?? before;
  const faults = resource.probe.faults?.(stateOfText(after)).map(({ message }) => message) ?? [];
  const notes = resource.probe.notes?.(stateOfText(after)) ?? [];
  return { after, notes, refusal: undefined, faults: faults.length === 0 ? undefined : faults };
}
