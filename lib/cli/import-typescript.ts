import { pathToFileURL } from 'node:url';
import { getAtPath, getOrAdd } from '../core/objects.ts';

const compiled = new Map<string, Promise<unknown>>();

/** Imports a module, also in a program that a Node without TypeScript support has started. */
export async function importTypeScript(file: string): Promise<unknown> {
  const url = pathToFileURL(file).href;
  try {
    return await import(url);
  } catch (error) {
    if (getAtPath(error, ['code']) !== 'ERR_UNKNOWN_FILE_EXTENSION') throw error;
    return getOrAdd(compiled, url, () => importWithTsx(url));
  }
}

/** tsx's `tsImport` would load a second copy of konverge, whose secrets this one does not know. */
async function importWithTsx(url: string): Promise<unknown> {
  const unregister = (await import('tsx/esm/api')).register();
  try {
    // Node remembers that the plain URL has failed.
    return await import(`${url}?compiled`);
  } finally {
    await unregister();
  }
}
