import { memoize } from '../../core/memoize.ts';

/** Programs differ in whether the case, quotes and separators of a name matter. */
const toLetters = memoize((text: string) => text.toLowerCase().replaceAll(/[^a-z0-9]+/g, ''), undefined, 4096);

/** Returns a test of whether a text may contain one of these names, in any spelling. */
export function mentionsAnyOf(names: readonly string[]): (text: string) => boolean {
  let wanted: readonly string[] | undefined;
  return (text) => {
    wanted ??= names.map(toLetters);
    const letters = toLetters(text);
    return wanted.some((name) => letters.includes(name));
  };
}
