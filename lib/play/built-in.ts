import type { Step } from './role.ts';

/** A copy of a prepared step keeps this key. */
const builtIn = Symbol('built-in');

/** Marks the steps of a built-in role or command. */
export const asBuiltIn =
  <V>(prepare: Step<V>['prepare']): Step<V>['prepare'] =>
  (...args) => ({ ...prepare(...args), [builtIn]: true });

export const isBuiltInStep = (prepared: object | undefined): boolean => prepared !== undefined && builtIn in prepared;
