import { badInput } from '../core/errors.ts';
import { closest } from '../core/suggest.ts';
import type { Play } from '../play/play.ts';
import type { SelectionFlags } from '../state/selection.ts';
import { collectTags } from './listing.ts';

/** Returns the tags of `--tags` that only the program of a step can have. @throws BadInput if there is no such step */
export function validateTags<V>(selection: SelectionFlags, plays: readonly Play<V>[]): readonly string[] {
  const known = [
    ...new Set([...plays.flatMap(collectTags), 'all', 'always', 'never', 'tagged', 'untagged']),
  ].toSorted();
  if (plays.some(({ steps }) => steps.some(({ acceptsAnyTag }) => acceptsAnyTag)))
    return selection.tags.filter((tag) => !known.includes(tag));

  for (const tag of [...selection.tags, ...selection.skipTags]) {
    if (known.includes(tag)) continue;
    const suggestion = closest(tag, known);
    throw badInput(`unknown tag '${tag}'`, {
      fix: `${suggestion === undefined ? '' : `did you mean '${suggestion}'? `}known tags: ${known.join(', ')}`,
    });
  }
  return [];
}
