import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { badInput, errorCode } from '../../core/errors.ts';
import { getOwn } from '../../core/objects.ts';
import { reveal } from '../../core/secret.ts';
import { didYouMean } from '../../core/suggest.ts';
import { deriveRecipient, generateIdentity } from '../../secrets/age.ts';
import { defaultIdentityFile } from '../../secrets/identity.ts';
import { recipientsFile } from '../../secrets/recipients.ts';
import { formatHelp } from '../help.ts';
import { parseSubcommand, type SecretsContext, secretsFlags } from './arguments.ts';
import { edit } from './edit.ts';
import { encryptCommand } from './encrypt.ts';
import { rekey } from './rekey.ts';

type Subcommand = (args: readonly string[], context: SecretsContext) => Promise<string>;

const subcommands: Readonly<Record<string, Subcommand>> = { keygen, encrypt: encryptCommand, edit, rekey };

/** Runs a `secrets` subcommand and returns the text for stdout. @throws BadInput, Interrupted */
export async function runSecrets(args: readonly string[], context: SecretsContext): Promise<string> {
  const [name, ...rest] = args;
  const isHelp = (arg: string): boolean => arg === '--help' || arg === '-h';
  if (name === undefined) throw badInput('missing command', { fix: `see ${context.program} --help` });
  if (isHelp(name)) return formatOverview(context.program);
  const subcommand = getOwn(subcommands, name);
  if (subcommand === undefined) {
    const known = Object.keys(subcommands);
    const fix = didYouMean(name, known) ?? `use one of ${known.join(', ')}; see ${context.program} --help`;
    throw badInput(`unknown command '${name}'`, { fix });
  }
  return rest.some(isHelp)
    ? (getOwn(subcommandHelp, name) ?? formatOverview)(context.program)
    : subcommand(rest, context);
}

/**
 * Writes a new identity to a file that only its owner can read, and returns the public key.
 * @throws BadInput if the file exists, because it may hold the only key to existing secrets
 */
export async function keygen(args: readonly string[], context: SecretsContext): Promise<string> {
  const example = `${context.program} keygen`;
  const file = parseSubcommand(args, [], example).path ?? defaultIdentityFile(context.env);
  const identity = await generateIdentity();
  const recipient = await deriveRecipient(identity);
  const text = `# created: ${new Date().toISOString()}\n# public key: ${recipient}\n${reveal(identity)}\n`;
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  try {
    writeFileSync(file, text, { flag: 'wx', mode: 0o600 });
  } catch (error) {
    if (errorCode(error) !== 'EEXIST')
      throw badInput(`${file} cannot be written`, { cause: error, fix: `choose another path: ${example} FILE` });
    throw badInput(`${file} already exists and will not be overwritten`, {
      fix: `to create another identity, run ${example} another-file.txt`,
    });
  }
  context.log(`Wrote the identity to ${file}. Back it up: secrets encrypted for it cannot be recovered without it.`);
  context.log(`Add its public key to ${join(context.root, recipientsFile)}:`);
  return `${recipient}\n`;
}

const recipientOptions = { Options: { recipient: secretsFlags.recipient } };

const formatOverview = (program: string): string =>
  formatHelp({
    usage: `${program} COMMAND [options]`,
    description: `Encrypt secrets in vars files with age. See docs/operations/secrets.md.

  keygen [FILE]            create an identity and print its public key
  encrypt                  prompt for a value and print it as encrypted YAML
  encrypt --in FILE --key PATH
                           prompt for a value and write it to a vars file
  encrypt FILE             encrypt a whole vars file to FILE.age
  edit FILE                edit an encrypted file in $EDITOR
  rekey [FOLDER]           re-encrypt everything for the current recipients`,
    options: {},
    notes: `Recipients (public keys, age1…) are listed one per line in .age-recipients, next
to package.json. The identity is read from KONVERGE_AGE_IDENTITY (the key),
KONVERGE_AGE_IDENTITY_FILE or ~/.config/konverge/age.txt, in that order.
Run COMMAND --help for details.`,
    exitCodes: '  0 success   3 invalid input   130 interrupted',
  });

export const subcommandHelp: Readonly<Record<string, (program: string) => string>> = {
  keygen: (program) =>
    formatHelp({
      usage: `${program} keygen [FILE]`,
      description: `Create an identity in FILE (default ~/.config/konverge/age.txt, mode 600) and
print its public key. An existing file is never overwritten. Anyone who has the
file can decrypt.`,
      options: {},
      notes: `Examples\n  ${program} keygen\n  ${program} keygen >> .age-recipients`,
    }),
  encrypt: (program) =>
    formatHelp({
      usage: `${program} encrypt [-r age1…] [--in FILE --key PATH | FILE]`,
      description: `Encrypt a whole FILE, or else one value from a hidden prompt or standard input.
A single input line loses its trailing newline; multi-line input is kept as is.
The value is printed as YAML. With --in and --key it is written to the vars file
instead, whose comments and formatting are preserved.`,
      options: { Options: secretsFlags },
      notes: `Examples
  ${program} encrypt
  ${program} encrypt --in group_vars/control-plane.yaml --key keepalived.authPass
  openssl rand -hex 16 | ${program} encrypt --in group_vars/all.yaml --key token
  ${program} encrypt group_vars/workers.yaml`,
    }),
  edit: (program) =>
    formatHelp({
      usage: `${program} edit FILE [-r age1…]`,
      description: `Open an encrypted file in $VISUAL, $EDITOR or vi. The plain text is kept in a
private directory, which is deleted afterwards, also on failure. It is in memory
(/dev/shm) on Linux and on disk on macOS. Invalid YAML is not saved.`,
      options: recipientOptions,
      notes: `Example\n  ${program} edit group_vars/workers.yaml.age`,
    }),
  rekey: (program) =>
    formatHelp({
      usage: `${program} rekey [FOLDER] [-r age1…]`,
      description: `Re-encrypt every !age value and encrypted file under FOLDER (default: group_vars
and host_vars next to package.json) for the current recipients. Nothing is
written unless everything can be decrypted.`,
      options: recipientOptions,
      notes: `Examples\n  ${program} rekey\n  ${program} rekey -r age1…,age1…`,
    }),
};
