import { pathToFileURL } from 'node:url';

let hasLoader: Promise<boolean> | undefined;

/**
 * Imports a module, also in a program that plain Node has started. Node's type stripping refuses ordinary TypeScript,
 * such as an enum, and Node caches a module that has failed. So tsx is registered before the first attempt.
 */
export async function importTypeScript(file: string): Promise<unknown> {
  const url = pathToFileURL(file).href;
  hasLoader ??= detectLoader();
  if (await hasLoader) return import(url);

  // tsx's `tsImport` would load a second copy of konverge, whose secrets this one does not know.
  const unregister = (await import('tsx/esm/api')).register();
  try {
    return await import(url);
  } finally {
    await unregister();
  }
}

/** Whether a loader such as tsx or vitest compiles the imports. Unlike Node, these find a file without its extension. */
function detectLoader(): Promise<boolean> {
  return import(new URL('./empty-module', import.meta.url).href).then(
    () => true,
    () => false,
  );
}
