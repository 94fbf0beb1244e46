import { createContext, Script } from 'node:vm';
import { isObject } from '../core/objects.ts';

const script = new Script('work()');

/**
 * Returns a function that stops `work` after `seconds`, even in a synchronous loop. Once that has happened, each later
 * call fails at once, so that a run with many hosts waits only once. A call costs about 0.25 ms.
 */
export function withTimeLimit<In, Out>(work: (input: In) => Out, seconds: number): (input: In) => Out {
  const context = createContext();
  let timedOut: Error | undefined;
  return (input) => {
    if (timedOut !== undefined) throw timedOut;
    context['work'] = (): Out => work(input);
    try {
      return script.runInContext(context, { timeout: seconds * 1000, displayErrors: false });
    } catch (error) {
      if (!isObject(error) || Reflect.get(error, 'code') !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
      timedOut = new Error(`did not finish within ${seconds} s; it may have an endless loop`);
      throw timedOut;
    }
  };
}
