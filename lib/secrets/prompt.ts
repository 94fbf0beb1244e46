import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { isatty } from 'node:tty';
import { interrupted } from '../core/errors.ts';
import { type Secret, secret } from '../core/secret.ts';

/** Whether standard input is a terminal. */
export const hasTerminal = (): boolean => isatty(0);

/** Reads one line from the terminal without echo. @throws Interrupted on Ctrl-C or at the end of input */
export function promptSecret(prompt: string): Promise<Secret<string>> {
  // readline echoes input to its output stream, so that stream discards everything and the prompt is written directly.
  const discard = new Writable({ write: (_chunk, _encoding, done) => done() });
  const terminal = createInterface({ input: process.stdin, output: discard, terminal: true, historySize: 0 });
  process.stderr.write(prompt);
  return new Promise((resolve, reject) => {
    let answer: Secret<string> | undefined;
    terminal.on('line', (line) => {
      answer = secret(line);
      terminal.close();
    });
    terminal.on('SIGINT', () => terminal.close());
    terminal.on('close', () => {
      process.stderr.write('\n');
      if (answer === undefined) reject(interrupted('interrupted by the user', { touched: false }));
      else resolve(answer);
    });
  });
}
