import { createInterface } from 'node:readline';
import pLimit from 'p-limit';
import { abortable } from '../core/async.ts';
import { badInput, interrupted } from '../core/errors.ts';
import { getOwn } from '../core/objects.ts';
import { reveal } from '../core/secret.ts';
import type { AskOperator } from '../engine/batch-step.ts';
import type { InterruptHandler } from '../engine/interrupt.ts';
import type { StepAnswer } from '../engine/schedule.ts';
import { printable, type View } from '../report/index.ts';
import { hasTerminal, promptSecret } from '../secrets/age.ts';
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
 * Creates the prompt for the questions of a step, or returns undefined without a terminal. Questions are queued, a hidden
 * answer is masked from then on, and Ctrl-C stops the run.
 */
export function createOperatorPrompt(view: View, interrupts: InterruptHandler): AskOperator | undefined {
  if (!hasTerminal()) return undefined;
  const queue = pLimit(1);
  const read = (text: string, isHidden: boolean): Promise<string | undefined> =>
    isHidden
      ? promptSecret(text).then(reveal<string>)
      : promptLine({ input: process.stdin, output: process.stderr }, text);
  const ask: AskOperator = async (text, isHidden) => {
    const resume = view.suspend?.();
    const answer = interrupts.isRequested()
      ? undefined
      : await abortable(read(printable(text), isHidden), interrupts.abandoned).catch(() => undefined);
    // An abandoned prompt would keep the process alive.
    process.stdin.pause();
    resume?.();
    if (answer !== undefined) return answer;
    interrupts.request();
    throw interrupted('interrupted by the user');
  };
  return (text, isHidden) => queue(ask, text, isHidden);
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
