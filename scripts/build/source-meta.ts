// Part of the bundle, whose files are all in dist/bundle.

import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Returns what `import.meta` is in a source file, whose path starts at the package's root. */
export function locateSource(path: string): Pick<ImportMeta, 'url' | 'dirname'> {
  const url = new URL(`../../${path}`, import.meta.url);
  return { url: url.href, dirname: dirname(fileURLToPath(url)) };
}
