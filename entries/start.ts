// Runs from dist/ before the bundle is imported. See scripts/build/README.md.

import type { ModuleHooks, RegisterHooksOptions } from 'node:module';
import './compile-cache.ts';
import { isUpToDate } from './freshness.ts';

const { readFileSync } = process.getBuiltinModule('node:fs');
const { registerHooks } = process.getBuiltinModule('node:module');

const bundleUrl = new URL('bundle/', import.meta.url).href;

/** Keeps the bundle from the hooks of tsx, which would parse and rewrite it at each start. That takes over a second. */
const bundleHooks: RegisterHooksOptions = {
  resolve: (specifier, context, nextResolve) =>
    specifier.startsWith('./') && context.parentURL?.startsWith(bundleUrl) === true
      ? { url: new URL(specifier, bundleUrl).href, format: 'module', shortCircuit: true }
      : nextResolve(specifier, context),
  load: (url, context, nextLoad) =>
    url.startsWith(bundleUrl)
      ? { source: readFileSync(new URL(url), 'utf8'), format: 'module', shortCircuit: true }
      : nextLoad(url, context),
};
let registered: ModuleHooks | undefined;

// Decided once, so that a process never mixes the bundle with the sources.
const useBundle = isUpToDate();

/** Imports an entry point from the bundle, or in a clone with edits, from its source. */
export function importEntry(bundled: string, source: string): Promise<object> {
  if (!useBundle) return import(new URL(`../${source}`, import.meta.url).href);
  // The last hooks run first, and `run` may have registered tsx since the previous import.
  registered?.deregister();
  registered = registerHooks(bundleHooks);
  return import(bundleUrl + bundled);
}
