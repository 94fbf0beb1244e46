import type { Note } from '../../lib/resources/contract.ts';

export const noteTexts = (notes: readonly Note[] = []): readonly string[] =>
  notes.map((note) => (typeof note === 'string' ? note : note.text));
