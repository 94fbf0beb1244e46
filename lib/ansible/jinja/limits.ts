// Bounds the time and memory of an evaluation. Evaluation is synchronous, so one counter serves all of it.

import { invalid } from './errors.ts';

const maxSteps = 5_000_000;
const charactersPerStep = 16;
const maxDepth = 100;

let steps = 0;
let depth = 0;

export function countSteps(count = 1): void {
  steps += Math.max(count, 0);
  if (steps > maxSteps) invalid(`the evaluation exceeds the limit of ${maxSteps} steps`);
}

export const countCharacters = (count: number): void => countSteps(count / charactersPerStep);

/** Runs a template, var or macro. The outermost call restarts the count of steps. */
export function withinLimits<T>(action: () => T): T {
  if (depth === 0) steps = 0;
  if (depth === maxDepth) invalid(`templates, macros or vars are nested more than ${maxDepth} deep`);
  depth += 1;
  try {
    return action();
  } finally {
    depth -= 1;
  }
}
