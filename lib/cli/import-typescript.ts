import { type ModuleHooks, registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';
import { ownsProcess } from '../core/run.ts';
import { isBuiltIn } from './program.ts';

/** Whatever has loaded a playbook in TypeScript loads its inventory too, and the `konverge` program registers tsx. */
const hasLoader = (program: string): boolean => ownsProcess() && (/\.[cm]?tsx?$/.test(program) || isBuiltIn(program));

/** Imports a module for `program`. For a call of `run`, or a playbook in JavaScript, tsx compiles it. */
export async function importTypeScript(file: string, program: string): Promise<unknown> {
  const url = pathToFileURL(file).href;
  if (hasLoader(program)) return import(url);

  // tsx's `tsImport` would load a second copy of konverge, whose secrets this one does not know.
  const { register } = await import('tsx/esm/api');
  if (pendingImports++ === 0) {
    hooks = new AsyncDisposableStack();
    hooks.adopt(assumeModules(), (hook) => hook.deregister());
    hooks.defer(register());
  }
  try {
    return await import(url);
  } finally {
    if (--pendingImports === 0) await hooks?.disposeAsync();
  }
}

/** Runs that overlap share the hooks, because each registration would compile a file again. */
let pendingImports = 0;
let hooks: AsyncDisposableStack | undefined;

/** In a package without a `type`, tsx would take TypeScript for CommonJS, which cannot import konverge. */
const assumeModules = (): ModuleHooks =>
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const resolved = nextResolve(specifier, context);
      return resolved.url.endsWith('.ts') ? { ...resolved, format: resolved.format ?? 'module' } : resolved;
    },
  });
