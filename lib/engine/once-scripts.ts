// A host runs only the first of two `commandOnce` with the same id and `once`.

import { fault, reportFault } from '../core/faults.ts';
import type { AnyResource } from '../resources/contract.ts';
import { onceScriptOf } from '../resources/once.ts';
import type { Caller } from './caller.ts';
import { forResource } from './fault-scope.ts';

/** The digest of the first script that a run has declared on one host, by the key of its record. */
export type OnceScripts = Map<string, string>;

/** @throws BadInput unless the fault is lifted */
export function checkOnceScripts(known: OnceScripts, resources: readonly AnyResource[], caller: Caller): void {
  for (const resource of resources) {
    const script = onceScriptOf(resource);
    if (script === undefined || known.getOrInsertComputed(script.key, () => script.digest) === script.digest) continue;
    const neverRuns = fault('once-other-script', {
      at: caller(),
      message: `this run has two different commands ${resource.id} with the same \`once\`, so the second would never run`,
      fix: 'give each its own id, such as one that names the application or the database',
    });
    forResource(resource, () => reportFault(neverRuns));
  }
}
