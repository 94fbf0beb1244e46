import type { Script } from './sh.ts';

/** The form that a command takes in a batch of writes, whose resources then share a reload or a wait. */
export interface SplitCommand {
  readonly now: Script;
  /**
   * They run after the last write of the batch, joined by `mergeScripts`, and their output is added to that of `now`. One
   * that fails there is repeated alone, and so gives the command its exit code.
   */
  readonly later: readonly Script[];
  /** Commands of different groups depend on each other's `later`, so they share no batch. */
  readonly group?: string;
}

const splits = new WeakMap<Script, SplitCommand>();

/** Declares that the parts have the same effect and output as the script. */
export function withSplit(script: Script, split: SplitCommand): Script {
  splits.set(script, split);
  return script;
}

export const splitOf = (script: Script): SplitCommand | undefined => splits.get(script);
