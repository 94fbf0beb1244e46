import { createInterface } from 'node:readline';
import { getOwn } from '../core/objects.ts';
import type { StepAnswer } from '../engine/schedule.ts';

/** What `--step` needs of a terminal. */
export interface Terminal {
  readonly input: NodeJS.ReadableStream;
  readonly output: NodeJS.WritableStream;
}

const consents: Readonly<Record<string, StepAnswer | 'all'>> = {
  y: 'run',
  yes: 'run',
  n: 'skip',
  no: 'skip',
  c: 'all',
  continue: 'all',
  q: 'quit',
  quit: 'quit',
};

/**
 * Asks before each role of each play, once for all hosts: those that come later follow the answer. One question at a time;
 * the end of the input is a quit.
 */
export function createStepPrompt(terminal: Terminal): (play: string, role: string) => Promise<StepAnswer> {
  const answers = new Map<string, Promise<StepAnswer>>();
  let last: Promise<StepAnswer> = Promise.resolve('run');
  let settled: StepAnswer | undefined;
  const ask = async (play: string, role: string): Promise<StepAnswer> => {
    if (settled !== undefined) return settled;
    for (;;) {
      const typed = await promptLine(
        terminal,
        `${play} · ${role}: run it? [y]es, [n]o, [c]ontinue without asking, [q]uit: `,
      );
      const consent = typed === undefined ? 'quit' : getOwn(consents, typed.trim().toLowerCase());
      if (consent === 'all') settled = 'run';
      if (consent === 'quit') settled = 'quit';
      if (consent !== undefined) return consent === 'all' ? 'run' : consent;
    }
  };
  return (play, role) => {
    const key = JSON.stringify([play, role]);
    const known = answers.get(key);
    if (known !== undefined) return known;
    const answer = last.then(() => ask(play, role));
    last = answer;
    answers.set(key, answer);
    return answer;
  };
}

/** undefined = the input has ended, or was interrupted */
export function promptLine({ input, output }: Terminal, text: string): Promise<string | undefined> {
  const asked = createInterface({ input, output });
  return new Promise((answered) => {
    asked.once('close', () => answered(undefined));
    asked.question(text, (typed) => {
      answered(typed);
      asked.close();
    });
  });
}
