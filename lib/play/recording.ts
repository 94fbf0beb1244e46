// Keeps steps out of the record of a playbook. See docs/operations/undeclared.md.

import type { Context, Step } from './role.ts';

const pause = Symbol('pause recording');

/** Stops recording the role's resources, until the returned function is called. */
type Pause = () => () => void;

/** The key is a symbol, so that it stays out of the public API and still survives a copy of the context. */
export const withPause = <C extends Context>(context: C, onPause: Pause): C =>
  Object.assign(context, { [pause]: onPause });

const isRecording = (context: Context): context is Context & { readonly [pause]: Pause } => pause in context;

export const pauseRecording = (context: Context): (() => void) | undefined =>
  isRecording(context) ? context[pause]() : undefined;

/** Wraps a step's `prepare`, so that its resources are not recorded, nor those of the roles that it uses. */
export const withoutRecording =
  <V>(prepare: Step<V>['prepare']): Step<V>['prepare'] =>
  (...args) => {
    const prepared = prepare(...args);
    return {
      ...prepared,
      run(context) {
        const resume = pauseRecording(context);
        return resume === undefined ? prepared.run(context) : prepared.run(context).finally(resume);
      },
    };
  };
