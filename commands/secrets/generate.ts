import { randomInt } from 'node:crypto';
import { badInput } from '../../lib/core/errors.ts';
import { isObject } from '../../lib/core/objects.ts';
import { type Secret, secret } from '../../lib/core/secret.ts';
import { parseKey, parseSubcommand, type SecretsContext } from './arguments.ts';
import { announceReaders, findValue, readVarsFile, writeAgeValue } from './vars-file.ts';

/** No URL, shell or configuration file needs an escape for these. */
const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';
const length = 32;

const randomPassword = (): Secret<string> =>
  secret(Array.from({ length }, () => alphabet.charAt(randomInt(alphabet.length))).join(''));

/** Writes a random encrypted value to a vars file, and keeps an existing one unless told to replace it. Returns the text for stdout. */
export async function generate(args: readonly string[], context: SecretsContext): Promise<string> {
  const example = `${context.program} generate --in group_vars/all.yaml --key database.password`;
  const options = parseSubcommand(args, ['recipient', 'in', 'key', 'replace'], example);
  if (options.in === undefined || options.key === undefined || options.path !== undefined)
    throw badInput('generate takes --in and --key, and no argument', { fix: `run, for example, ${example}` });

  const vars = readVarsFile(options.in, context);
  const path = parseKey(options.key);
  const subject = `${vars.file}: ${path.join('.')}`;

  // A map or a list is refused by writeAgeValue.
  const current = findValue(vars, path) ?? '';
  if (current !== '' && !isObject(current) && !options.replace)
    return `${subject} already has a value; nothing was changed (--replace generates a new one)\n`;
  // With a misspelled key, the old password would stay in use.
  if (current === '' && options.replace)
    throw badInput(`${subject} has no value to replace`, { fix: 'correct --in or --key, or leave out --replace' });

  const recipients = await announceReaders(options.recipients, context, vars.file);
  await writeAgeValue(vars, path, recipients, randomPassword);
  return `${subject} is ${options.replace ? 'replaced' : 'generated'} and encrypted\n`;
}
