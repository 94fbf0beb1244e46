import { setFlagsFromString } from 'node:v8';

/** Bytes of bytecode that a function runs before V8 11 thinks of optimizing it: `node --v8-options`. */
const usualBudget = 67_584;

/**
 * The V8 of Node 20 optimizes what has run a few hundred times, and so spends a fifth of a run's processor time on code that will soon
 * not be needed any more. While `work` lasts it waits for what is truly hot, as a cipher is. Later ones have Maglev for the rest.
 */
export async function withPatientOptimizer<T>(work: () => Promise<T>): Promise<T> {
  if (!process.versions.v8.startsWith('11.')) return work();
  setFlagsFromString(`--interrupt-budget=${usualBudget * 30}`);
  try {
    return await work();
  } finally {
    // What was compiled is kept for the next start, and counts there only with the same flags.
    setFlagsFromString(`--interrupt-budget=${usualBudget}`);
  }
}
