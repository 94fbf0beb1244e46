import type { Note } from './contract.ts';

/** Gives the texts the id by which a project accepts them. docs/reference/note-ids.md lists the ids. */
export const withId = (id: string, texts: readonly string[]): readonly Note[] => texts.map((text) => ({ id, text }));
