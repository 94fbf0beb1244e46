import type { CommandResult } from '../../resources/contract.ts';
import type { Script } from '../../script/sh.ts';
import type { ConnectedHost } from '../host-pool.ts';
import type { ProbeCache } from './probe-cache.ts';

/** How the questions of one role are answered. */
export interface Inquiry {
  /** the states of an `ensure` */
  ask(to: ConnectedHost, scripts: readonly Script[]): Promise<readonly CommandResult[]>;
  /** undefined = the host answered nothing */
  read(to: ConnectedHost, script: Script): Promise<CommandResult | undefined>;
  /** Resolves when the role may go on to change something. */
  beforeApply(): Promise<void>;
}

/** Every question is asked when it is put. */
export const askingAnew: Inquiry = {
  ask: (to, scripts) => to.session.run(scripts, { repeatable: true }),
  read: async (to, script) => (await to.session.run([script], { repeatable: true }))[0],
  beforeApply: () => Promise.resolve(),
};

/**
 * Answers from what the run remembers of `since` and later. That is good for finding that there is nothing to do, and for
 * nothing else: before a change, and when the same is read again (as who waits for something does), `giveUp` is called and
 * the role hears no more.
 */
export function remembering(memory: ProbeCache, since: number, giveUp: () => void): Inquiry {
  const heard = new Set<string>();
  let isOver = false;
  const end = (): Promise<never> => {
    isOver = true;
    giveUp();
    return new Promise(() => undefined);
  };
  const ask: Inquiry['ask'] = (to, scripts) => (isOver ? end() : memory.ask(to, scripts, since));
  return {
    ask,
    async read(to, script) {
      const question = `${to.host.name} ${script.text}`;
      if (heard.has(question)) return end();
      heard.add(question);
      return (await ask(to, [script]))[0];
    },
    beforeApply: end,
  };
}
