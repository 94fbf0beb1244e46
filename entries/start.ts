// Runs from dist/ before the bundle is imported. See scripts/build/README.md.

import './compile-cache.ts';
import { isUpToDate } from './freshness.ts';

const { readFileSync } = process.getBuiltinModule('node:fs');
const { registerHooks } = process.getBuiltinModule('node:module');

const bundleUrl = new URL('bundle/', import.meta.url).href;

// Keeps the bundle from the hooks of tsx, which would parse and rewrite all of it at each start.
registerHooks({
  resolve: (specifier, context, nextResolve) =>
    specifier.startsWith('./') && context.parentURL?.startsWith(bundleUrl) === true
      ? { url: new URL(specifier, bundleUrl).href, format: 'module', shortCircuit: true }
      : nextResolve(specifier, context),
  load: (url, context, nextLoad) =>
    url.startsWith(bundleUrl)
      ? { source: readFileSync(new URL(url), 'utf8'), format: 'module', shortCircuit: true }
      : nextLoad(url, context),
});

// Decided once, so that a process never mixes the bundle with the sources.
const useBundle = isUpToDate();

/** Imports an entry point from the bundle, or in a clone with edits, from its source. */
export const importEntry = (bundled: string, source: string): Promise<object> =>
  import(useBundle ? bundleUrl + bundled : new URL(`../${source}`, import.meta.url).href);
