// Process-wide setup. This module must be imported before any zod schema is created.

// A project that links to a clone compiles these sources with its own `lib`, which may be older.
/// <reference lib="es2026" />

import { writeSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';

// npm only warns about `engines`, and an older Node would fail in the middle of a run.
const minimumNode = '26.15';
if (process.versions.node.localeCompare(minimumNode, 'en', { numeric: true }) < 0) {
  writeSync(2, `konverge needs Node ${minimumNode} or later, but this is ${process.versions.node}\nfix: update Node\n`);
  process.exit(3);
}

// A second copy of konverge would have its own list of secrets, and would print those of the first copy unmasked.
const instanceKey = Symbol.for('konverge');
const loadedFrom: unknown = Reflect.get(globalThis, instanceKey);
if (typeof loadedFrom === 'string') {
  const fix =
    loadedFrom === import.meta.url
      ? "import it by its name everywhere, from 'konverge' and 'konverge/roles/NAME'"
      : 'find the package with its own copy (npm ls konverge), move konverge to its peerDependencies, and install it from an archive or a registry';
  const [first, second] = [loadedFrom, import.meta.url].map((url) => fileURLToPath(new URL('../..', url)));
  // No handler exists yet, so an error would be printed as a stack trace.
  writeSync(2, `konverge is loaded twice, from ${first} and from ${second}\nfix: ${fix}\n`);
  process.exit(1);
}
Reflect.set(globalThis, instanceKey, import.meta.url);

// By default zod compiles a function for each schema, which costs more than it saves, even with 500 hosts.
z.config({ jitless: true });
