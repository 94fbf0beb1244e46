import { type Entry, undone } from './outcomes.ts';

export const sha256 = 'a'.repeat(64);

/** Gives several vars, whose paths `toPath` builds from the words, the same entry. */
export const each = (words: string, toPath: (word: string) => string, entry: Entry): Record<string, Entry> =>
  Object.fromEntries(words.split(' ').map((word) => [toPath(word), entry]));

/** Gives the vars of a section the same outcome. */
export const all = (section: string, outcome: (sample: unknown) => Entry, samples: object): Record<string, Entry> =>
  Object.fromEntries(Object.entries(samples).map(([key, sample]) => [`${section}.${key}`, outcome(sample)]));

/** A map of three entries, which the edit reduces to one of them and a renamed one. */
export const undoneMap = (value: unknown, toKey = (name: string) => name): Entry => {
  const build = (...names: string[]) => Object.fromEntries(names.map((name) => [toKey(name), value]));
  return undone(build('one', 'two', 'three'), { edited: build('one', 'renamed') });
};
