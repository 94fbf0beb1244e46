// Process-wide setup. This module must be imported before any zod schema is created.

import { z } from 'zod';

// A second copy of konverge would have its own list of secrets, and would print those of the first copy unmasked.
const instanceKey = Symbol.for('konverge');
const loadedFrom: unknown = Reflect.get(globalThis, instanceKey);
if (typeof loadedFrom === 'string') {
  throw new Error(
    `konverge is loaded twice, from ${loadedFrom} and from ${import.meta.url}: import it by its name everywhere, ` +
      `from 'konverge' and 'konverge/roles/NAME'`,
  );
}
Reflect.set(globalThis, instanceKey, import.meta.url);

// By default zod compiles a function for each schema, which costs more than it saves, even with 500 hosts.
z.config({ jitless: true });
