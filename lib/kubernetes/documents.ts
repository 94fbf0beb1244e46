import { setImmediate as nextTurn } from 'node:timers/promises';
import { manifestDocuments } from '../internal.ts';

/** The documents of a manifest, as kubectl reads them; empty ones are left out. @throws BadInput when it is no YAML */
export const parseDocuments = (text: string): readonly unknown[] => [...manifestDocuments(text)];

/** The same, and other hosts need not wait for more than one of them. */
export async function parseDocumentsAsync(text: string): Promise<readonly unknown[]> {
  const read: unknown[] = [];
  for (const document of manifestDocuments(text)) {
    read.push(document);
    await nextTurn();
  }
  return read;
}

const known = new WeakMap<Buffer, Promise<readonly unknown[]>>();

/** A role that is foreseen is given the same answer again when it runs: it is read once. */
export function parseDocumentsCached(answer: Buffer): Promise<readonly unknown[]> {
  const documents = known.get(answer) ?? parseDocumentsAsync(answer.toString('utf8'));
  known.set(answer, documents);
  return documents;
}
