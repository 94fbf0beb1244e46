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

/** The import of a type without the keyword `type` is a SyntaxError without a code. */
const mayLoadWithTsx = (error: unknown): boolean =>
  error instanceof SyntaxError || codesWithoutCompiler.has(getAtPath(error, ['code']));

/** Node caches the modules of the failed attempt by their URL, so the second attempt needs other URLs. */
const retryQuery = '?compiled';

function passOnRetryQuery<Context extends { parentURL?: string | undefined }, Resolved extends { url: string }>(
  specifier: string,
  context: Context,
  nextResolve: (specifier: string, context: Context) => Resolved,
): Resolved {
  const resolved = nextResolve(specifier, context);
  const needsQuery = context.parentURL?.endsWith(retryQuery) === true && /\.m?ts$/.test(resolved.url);
  return needsQuery ? { ...resolved, url: `${resolved.url}${retryQuery}` } : resolved;
}

/** A linked project may compile this file with @types/node 20, which lacks `registerHooks`. */
interface ModuleWithHooks extends Pick<typeof Module, 'isBuiltin'> {
  readonly registerHooks?: (hooks: { resolve: typeof passOnRetryQuery }) => { deregister(): void };
}

const nodeModule: ModuleWithHooks = Module;

/** tsx's `tsImport` would load a second copy of konverge, whose secrets this one does not know. */
async function importWithTsx(url: string): Promise<unknown> {
  const unregisterTsx = (await import('tsx/esm/api')).register();
  const hooks = nodeModule.registerHooks?.({ resolve: passOnRetryQuery });
  try {
    return await import(`${url}${retryQuery}`);
  } finally {
    hooks?.deregister();
    await unregisterTsx();
  }
}
