import Module from 'node:module';
import { pathToFileURL } from 'node:url';
import { getAtPath, getOrAdd } from '../core/objects.ts';

const compiled = new Map<string, Promise<unknown>>();

/** Imports a module. If Node's type stripping cannot load it, for example because of an enum, tsx compiles it. */
export async function importTypeScript(file: string): Promise<unknown> {
  const url = pathToFileURL(file).href;
  try {
    return await import(url);
  } catch (error) {
    if (!mayLoadWithTsx(error)) throw error;
    return getOrAdd(compiled, url, () => importWithTsx(url));
  }
}

/** Node's errors for syntax and imports that the TypeScript compiler accepts. */
const codesWithoutCompiler: ReadonlySet<unknown> = new Set([
  'ERR_IMPORT_ATTRIBUTE_MISSING',
  'ERR_MODULE_NOT_FOUND',
  'ERR_UNKNOWN_FILE_EXTENSION',
  'ERR_UNSUPPORTED_DIR_IMPORT',
  'ERR_UNSUPPORTED_NODE_MODULES_TYPE_STRIPPING',
  'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX',
]);

function mayLoadWithTsx(error: unknown): boolean {
  if (codesWithoutCompiler.has(getAtPath(error, ['code']))) return true;

  // A decorator, or a type that is imported without `type`, gives no code. The module's own errors start elsewhere.
  const firstFrame = error instanceof SyntaxError ? /^ +at .*/m.exec(error.stack ?? '')?.[0] : undefined;
  return firstFrame?.includes('node:') === true;
}

/** tsx's `tsImport` would load a second copy of konverge, whose secrets this one does not know. */
async function importWithTsx(url: string): Promise<unknown> {
  const unregister = (await import('tsx/esm/api')).register();
  try {
    return await reimport(url, '?compiled', /\.m?ts$/);
  } catch (error) {
    if (!mayLoadWithTsx(error)) throw error;
    // JavaScript modules come last, because the program may share them with the inventory.
    return await reimport(url, '?compiled-with-js', /\.m?ts$|^(?!.*\/node_modules\/).*\.m?js$/);
  } finally {
    await unregister();
  }
}

type ResolveHook = <Context extends { parentURL?: string | undefined }, Resolved extends { url: string }>(
  specifier: string,
  context: Context,
  nextResolve: (specifier: string, context: Context) => Resolved,
) => Resolved;

/** A linked project may compile this file with @types/node 20, which lacks `registerHooks`. */
interface ModuleWithHooks extends Pick<typeof Module, 'isBuiltin'> {
  readonly registerHooks?: (hooks: { resolve: ResolveHook }) => { deregister(): void };
}

const nodeModule: ModuleWithHooks = Module;

const konvergeFolder = new URL('../../', import.meta.url).href;

/** Node caches the modules of a failed import by their URL, so this adds a query to it, and to the imports that match. */
async function reimport(url: string, query: string, pattern: RegExp): Promise<unknown> {
  const hooks = nodeModule.registerHooks?.({
    resolve(specifier, context, nextResolve) {
      const resolved = nextResolve(specifier, context);
      const isSelected = pattern.test(resolved.url) && !resolved.url.startsWith(konvergeFolder);
      const needsQuery = isSelected && context.parentURL?.endsWith(query) === true;
      return needsQuery ? { ...resolved, url: `${resolved.url}${query}` } : resolved;
    },
  });

  try {
    return await import(`${url}${query}`);
  } finally {
    hooks?.deregister();
  }
}
