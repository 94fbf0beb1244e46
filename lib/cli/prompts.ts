import { createInterface } from 'node:readline';
import { badInput } from '../core/errors.ts';
import { getOwn } from '../core/objects.ts';
import type { StepAnswer } from '../engine/schedule.ts';
import type { Confirmation } from './custom-flags.ts';

export interface Terminal {
  readonly input: NodeJS.ReadableStream;
  readonly output: NodeJS.WritableStream;
}

const stepAnswers: Readonly<Record<string, StepAnswer | 'all'>> = {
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
 * Creates the `--step` prompt, which is shown once per role and play; the answer applies to all hosts.
 * Prompts are queued, and the end of input counts as "quit".
 */
export function createStepPrompt(terminal: Terminal): (play: string, role: string) => Promise<StepAnswer> {
  const answers = new Map<string, Promise<StepAnswer>>();
  let queue: Promise<StepAnswer> = Promise.resolve('run');
  let finalAnswer: StepAnswer | undefined;
  const prompt = async (play: string, role: string): Promise<StepAnswer> => {
    if (finalAnswer !== undefined) return finalAnswer;
    for (;;) {
      const text = `${play} · ${role}: run it? [y]es, [n]o, [c]ontinue without asking, [q]uit: `;
      const line = await promptLine(terminal, text);
      const answer = line === undefined ? 'quit' : getOwn(stepAnswers, line.trim().toLowerCase());
      if (answer === 'all') finalAnswer = 'run';
      if (answer === 'quit') finalAnswer = 'quit';
      if (answer !== undefined) return answer === 'all' ? 'run' : answer;
    }
  };
  return (play, role) => {
    const key = JSON.stringify([play, role]);
    const previous = answers.get(key);
    if (previous !== undefined) return previous;
    queue = queue.then(() => prompt(play, role));
    answers.set(key, queue);
    return queue;
  };
}

/**
 * Requires the user to confirm a destructive run, either with `--yes NAME` or by typing the name.
 * @throws BadInput if the name is wrong, or there is neither `--yes` nor a terminal
 */
export async function requireConfirmation(
  { name, what }: Confirmation,
  yesFlag: unknown,
  terminal: Terminal | undefined,
): Promise<void> {
  const answer = yesFlag ?? (terminal && (await promptLine(terminal, `Warning: ${what}.\nType ${name} to continue: `)));
  if (typeof answer === 'string' && answer.trim() === name) return;
  const problem = answer === undefined ? 'confirmation required' : `the confirmation does not match '${name}'`;
  throw badInput(`${problem}: ${what}`, { fix: `to confirm, use --yes ${name}` });
}

/** Reads one line. Returns undefined at the end of input or on Ctrl-C. */
function promptLine({ input, output }: Terminal, prompt: string): Promise<string | undefined> {
  const readline = createInterface({ input, output });
  return new Promise((resolve) => {
    readline.once('close', () => resolve(undefined));
    readline.question(prompt, (line) => {
      resolve(line);
      readline.close();
    });
  });
}
