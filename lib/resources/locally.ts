import { badInput, commandFailed, errorMessage, KonvergeError } from '../core/errors.ts';
import { sh } from '../script/sh.ts';
import type { Resource } from './contract.ts';

/**
 * Runs `work` on the controller, once for each host that reaches it, and returns its result as the outcome's `out`.
 * `--check` lists it and does not call it. It counts as a change in every run, so ensure it only when it is needed, or
 * use `onChange`.
 * @example
 * ```ts
 * const body = JSON.stringify({ deployed: host.name });
 * await ensure(locally('notify', () => globalThis.fetch('https://chat.example.com/hook', { method: 'POST', body })));
 * ```
 */
export function locally<Out>(name: string, work: () => Out | Promise<Out>): Resource<undefined, Out> {
  if (typeof work !== 'function')
    throw badInput(`locally ${name}: expected a function`, { fix: 'write locally(name, async () => { … })' });
  const self: Resource<undefined, Out> = {
    kind: 'locally',
    concurrent: true,
    id: name,
    probe: { script: sh`:`, parse: () => undefined },
    diff: (_state, prior) => (prior.changed(self) ? [] : [{ path: 'run on the controller' }]),
    async apply() {
      try {
        return await work();
      } catch (cause) {
        if (cause instanceof KonvergeError) throw cause;
        throw commandFailed(`${name} failed on the controller: ${errorMessage(cause)}`, {
          cause,
          fix: 'correct the cause and run again; --verbose shows the stack',
        });
      }
    },
  };
  return self;
}
