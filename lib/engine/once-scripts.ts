// A host runs only the first of two `commandOnce` with the same id and `once`.

import { fault, reportFault } from '../core/faults.ts';
import type { AnyResource } from '../resources/contract.ts';
import { onceScriptOf } from '../resources/once.ts';
import type { Caller } from './caller.ts';
import { forResource } from './fault-scope.ts';
import type { ProbeSource } from './prefetch/probe-cache.ts';

/** The first script that a run has declared on one host, by the key of its record. `pass` has the probes of its role. */
export type OnceScripts = Map<string, { readonly digest: string; readonly pass: ProbeSource }>;

const discardedPasses = new WeakSet<ProbeSource>();

/** Call it for a pass on cached probes that is repeated. A script may differ then, as one with the current time does. */
export const forgetOnceScripts = (pass: ProbeSource): void => void discardedPasses.add(pass);

/** @throws BadInput unless the fault is lifted */
export function checkOnceScripts(
  known: OnceScripts,
  resources: readonly AnyResource[],
  caller: Caller,
  pass: ProbeSource,
): void {
  for (const resource of resources) {
    const script = onceScriptOf(resource);
    if (script === undefined) continue;

    const first = known.get(script.key);
    if (first === undefined || discardedPasses.has(first.pass)) known.set(script.key, { digest: script.digest, pass });
    if (known.get(script.key)?.digest === script.digest) continue;

    const neverRuns = fault('once-other-script', {
      at: caller(),
      message: `this run has two different commands ${resource.id} with the same \`once\`, so the second would never run`,
      fix: 'give each its own id, such as one that names the application or the database',
    });
    forResource(resource, () => reportFault(neverRuns));
  }
}
