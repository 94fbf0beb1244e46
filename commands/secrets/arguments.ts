import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { type FlagSpecs, refuseArguments } from '../../lib/cli/arguments.ts';
import { badInput, errorMessage } from '../../lib/core/errors.ts';
import type { Secret } from '../../lib/core/secret.ts';
import { closest } from '../../lib/core/suggest.ts';
import { decodeForRewrite, requireText } from '../../lib/core/text.ts';
import type { Environment } from '../../lib/secrets/identity.ts';

/** The environment and I/O of a `secrets` subcommand. */
export interface SecretsContext {
  /** The project directory, which contains package.json, `.age-recipients` and `group_vars`. */
  readonly root: string;
  readonly env: Environment;
  /** The command line used in examples, such as `npx konverge secrets`. */
  readonly program: string;
  /** Prints a message for the user, separately from the result. */
  log(line: string): void;
  /** Prompts without echo. Undefined if there is no terminal. */
  readonly ask: ((prompt: string) => Promise<Secret<string>>) | undefined;
  /** Reads all of standard input. */
  readonly input: () => Promise<Secret<string>>;
}

export interface Arguments {
  readonly path: string | undefined;
  readonly recipients: readonly string[];
  readonly in: string | undefined;
  readonly key: string | undefined;
  readonly replace: boolean;
}

export const secretsFlags = {
  recipient: {
    type: 'string',
    short: 'r',
    multiple: true,
    placeholder: 'AGE1…',
    example: '--recipient age1…',
    about: 'public key to encrypt for; repeatable or comma-separated (default: .age-recipients)',
  },
  in: {
    type: 'string',
    placeholder: 'FILE',
    example: '--in group_vars/all.yaml',
    about: 'vars file of the value',
  },
  key: {
    type: 'string',
    placeholder: 'PATH',
    example: '--key token',
    about: `path of the var: keepalived.authPass, 'users.0."a.b"'`,
  },
  replace: { type: 'boolean', about: 'replace the value that the file has at PATH' },
} as const satisfies FlagSpecs;

type Flag = keyof typeof secretsFlags;

/** Parses the accepted flags and at most one path. @throws BadInput with `example` as the fix */
export function parseSubcommand(args: readonly string[], accepted: readonly Flag[], example: string): Arguments {
  const fix = `run, for example, ${example}`;
  const unknown = args.find((arg) => arg.startsWith('--') && !accepted.some((flag) => flag === flagName(arg)));
  if (unknown !== undefined) {
    const suggestion = closest(flagName(unknown), accepted);
    throw badInput(`unknown option '${unknown}'`, {
      fix: suggestion === undefined ? fix : `did you mean --${suggestion}?`,
    });
  }
  const { values, positionals } = parseStrictly(args, fix);
  const [path, ...extra] = positionals;
  refuseArguments(extra, fix);
  const recipients = (values.recipient ?? []).flatMap((list) => list.split(',')).map((recipient) => recipient.trim());
  return {
    path,
    recipients: recipients.filter(Boolean),
    in: values.in,
    key: values.key,
    replace: values.replace === true,
  };
}

function parseStrictly(args: readonly string[], fix: string) {
  try {
    return parseArgs({ args: [...args], options: secretsFlags, allowPositionals: true, strict: true });
  } catch (error) {
    const [message = ''] = errorMessage(error).split('. ', 1);
    throw badInput(message, { fix, cause: error });
  }
}

const flagName = (arg: string): string => arg.replace(/^--/, '').replace(/=.*$/s, '');

/** Splits the value of `--key`. @throws BadInput */
export function parseKey(key: string): readonly string[] {
  const path = (key.match(/"[^"]*"|[^."]+/g) ?? []).map((part) => part.replaceAll('"', ''));
  if (path.length > 0) return path;
  throw badInput(`--key '${key}' is not a valid var path`, { fix: 'use, for example, --key keepalived.authPass' });
}

/** Reads a file that was named on the command line. @throws BadInput with `fix` */
export function readFileArgument(file: string, fix: string): Buffer {
  try {
    return readFileSync(file);
  } catch (cause) {
    throw badInput(`${file} cannot be read`, { cause, fix });
  }
}

/** Decodes a vars file that is about to be rewritten. @throws BadInput for content that rewriting would damage */
export const decodeVarsFile = (bytes: Buffer, file: string): string => requireText(file, decodeForRewrite(bytes));
