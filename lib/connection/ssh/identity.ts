import { existsSync } from 'node:fs';
import type { ParsedKey } from 'ssh2';
import { tryReadFile } from '../../core/paths.ts';
import type { Secret } from '../../core/secret.ts';
import type { ConnectOptions } from '../target.ts';
import { keyType } from './host-keys.ts';
import { isEncrypted, isUnsupportedKey, parsePrivateKey, readPublicKey } from './key-file.ts';

/** A file that `ssh.identity` or IdentityFile names. */
export interface Identity {
  readonly file: string;
  readonly publicKey: Buffer | undefined;
  readonly hasCertificate: boolean;
  readonly passphrase: Secret<string> | undefined;
  readonly state:
    | { readonly kind: 'usable'; readonly key: ParsedKey }
    /** `unsupported` is a valid key that only OpenSSH can use. */
    | { readonly kind: 'absent' | 'locked' | 'invalid' | 'unsupported'; readonly reason: string };
}

export const isCertificate = (blob: Buffer): boolean => keyType(blob).includes('-cert-');
export const isFidoKey = (blob: Buffer): boolean => keyType(blob).startsWith('sk-');

export async function readIdentity(file: string, options: ConnectOptions, known?: Secret<string>): Promise<Identity> {
  const text = tryReadFile(file);
  const isLocked = text !== undefined && isEncrypted(text.toString('latin1'));
  const passphrase = isLocked ? (known ?? (await options.askPassphrase?.(file))) : undefined;
  const state = await readState(file, text, isLocked, passphrase);
  const publicKey = state.kind === 'usable' ? state.key.getPublicSSH() : await readStoredPublicKey(file, text);
  const hasCertificate = (publicKey !== undefined && isCertificate(publicKey)) || existsSync(`${file}-cert.pub`);
  return { file, publicKey, hasCertificate, passphrase, state };
}

async function readStoredPublicKey(file: string, text: Buffer | undefined): Promise<Buffer | undefined> {
  const encoded = await readPublicKey(file, text?.toString('latin1') ?? '');
  return encoded === undefined ? undefined : Buffer.from(encoded, 'base64');
}

async function readState(
  file: string,
  text: Buffer | undefined,
  isLocked: boolean,
  passphrase: Secret<string> | undefined,
): Promise<Identity['state']> {
  if (text === undefined) return { kind: 'absent', reason: `cannot read the key file ${file}` };
  if (isLocked && passphrase === undefined)
    return { kind: 'locked', reason: `the key file ${file} is encrypted and no passphrase was given` };
  const key = await parsePrivateKey({ text, passphrase });
  if (!(key instanceof Error)) {
    if (key.isPrivateKey()) return { kind: 'usable', key };
    return { kind: 'locked', reason: `${file} is a public key, and the agent does not hold its private key` };
  }
  if (isUnsupportedKey(key)) return { kind: 'unsupported', reason: `the type or cipher of the key ${file}` };
  if (isLocked) return { kind: 'locked', reason: `incorrect passphrase for the key file ${file}` };
  return { kind: 'invalid', reason: `${file} is not a valid private key` };
}
