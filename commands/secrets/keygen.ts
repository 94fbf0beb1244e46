import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { badInput, errorCode } from '../../lib/core/errors.ts';
import { reveal } from '../../lib/core/secret.ts';
import { deriveRecipient, generateIdentity } from '../../lib/secrets/age.ts';
import { defaultIdentityFile } from '../../lib/secrets/identity.ts';
import { recipientsFile } from '../../lib/secrets/recipients.ts';
import { parseSubcommand, type SecretsContext } from './arguments.ts';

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
