import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { SecretsContext } from '../../../commands/secrets/arguments.ts';
import { runSecrets } from '../../../commands/secrets/run.ts';
import { asKonvergeError } from '../../../lib/core/errors.ts';
import { secret } from '../../../lib/core/secret.ts';
import { decrypt } from '../../../lib/secrets/age.ts';
import { createTestIdentity } from '../../support/age-identities.ts';

export const mine = await createTestIdentity();
export const other = await createTestIdentity();

interface ProjectOptions {
  readonly files?: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
  /** The content of standard input. */
  readonly input?: string;
  /** The answers to the terminal prompts, in order. */
  readonly replies?: readonly string[];
  /** The project's folder, if it is below the top of `files`. */
  readonly folder?: string;
}

/** Creates a temporary project. `mine` is its only recipient and the identity in the environment. */
export function createProject({ files = {}, env = {}, input = '', replies, folder = '' }: ProjectOptions = {}) {
  const root = mkdtempSync(join(tmpdir(), 'konverge-secrets-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  mkdirSync(join(root, 'group_vars'));
  const all = { '.age-recipients': `# us\n${mine.recipient} # me\n`, ...files };
  for (const [name, text] of Object.entries(all)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  const messages: string[] = [];
  const answers = [...(replies ?? [])];
  const context: SecretsContext = {
    root: join(root, folder),
    env: { HOME: root, PATH: process.env['PATH'], KONVERGE_AGE_IDENTITY: mine.key, ...env },
    program: 'secrets',
    log: (line) => messages.push(line),
    ask:
      replies === undefined
        ? undefined
        : (prompt) => {
            messages.push(prompt);
            return Promise.resolve(secret(answers.shift() ?? ''));
          },
    input: () => Promise.resolve(secret(input)),
  };
  const at = (name: string): string => join(root, name);
  return {
    at,
    messages,
    read: (name: string) => readFileSync(at(name), 'utf8'),
    run: (...args: string[]) => runSecrets(args, context),
  };
}

export const decryptText = async (armored: string, identity = mine): Promise<string> =>
  (await decrypt(Buffer.from(armored), [secret(identity.key)]))?.toString('utf8') ??
  Promise.reject(new Error('no identity matched'));
export const captureBadInput = async (pending: Promise<unknown>): Promise<string> => {
  const error = await pending.then(() => undefined, asKonvergeError);
  return error?.code === 'BadInput' ? `${error.message} → ${error.details.fix ?? ''}` : `not refused: ${String(error)}`;
};
export const mode = (file: string): string => (statSync(file).mode & 0o7777).toString(8);
