import { createHmac, hash, randomBytes } from 'node:crypto';
import { appendFile, mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { ServerHostKeyAlgorithm } from 'ssh2';
import { findKnownHostsLines } from './known-hosts.ts';

/** A known_hosts entry for a host; see SSH_KNOWN_HOSTS FILE FORMAT in sshd(8). */
export interface KnownKey {
  readonly revoked: boolean;
  /** `ssh-ed25519`, `ecdsa-sha2-nistp256`, `ssh-rsa` … */
  readonly type: string;
  readonly blob: Buffer;
  readonly file: string;
}

export type HostKeyStatus =
  | { readonly kind: 'known' | 'new' | 'revoked' }
  /** `file` has a different key than the host presented. */
  | { readonly kind: 'changed'; readonly file: string };

/** Returns the known keys of a host, including hashed entries. Missing files are ignored. */
export async function lookUpHostKeys(name: string, files: readonly string[]): Promise<readonly KnownKey[]> {
  const keysByFile = await Promise.all(
    files.map(async (file) => parseKnownKeys(await findKnownHostsLines(name, file), file)),
  );
  return keysByFile.flat();
}

export function parseKnownKeys(text: string, file: string): readonly KnownKey[] {
  return text.split('\n').flatMap((line) => {
    const fields = line.trim().split(/\s+/);
    const marker = fields[0]?.startsWith('@') === true ? fields.shift() : undefined;
    const [names, type, key] = fields;
    if (names === undefined || names.startsWith('#') || type === undefined || key === undefined) return [];
    // ssh2 does not support host certificates.
    if (marker === '@cert-authority') return [];
    return [{ revoked: marker === '@revoked', type, blob: Buffer.from(key, 'base64'), file }];
  });
}

/** A host known only by other key types counts as changed. Otherwise an attacker could present a new key type. */
export function verifyHostKey(known: readonly KnownKey[], presented: Buffer): HostKeyStatus {
  const matching = known.filter(({ blob }) => blob.equals(presented));
  if (matching.some(({ revoked }) => revoked)) return { kind: 'revoked' };
  if (matching.length > 0) return { kind: 'known' };
  const other = known.find(({ revoked }) => !revoked);
  return other === undefined ? { kind: 'new' } : { kind: 'changed', file: other.file };
}

const algorithms = ['ssh-ed25519', 'ecdsa-sha2-nistp256', 'ecdsa-sha2-nistp384', 'ecdsa-sha2-nistp521'] as const;
const rsaAlgorithms = ['rsa-sha2-512', 'rsa-sha2-256'] as const;

/** Orders the algorithms of known keys first, so that the server presents a key that can be verified. */
export function preferredAlgorithms(known: readonly KnownKey[]): ServerHostKeyAlgorithm[] {
  const types = new Set(known.filter(({ revoked }) => !revoked).map(({ type }) => type));
  const all = [...algorithms, ...rsaAlgorithms];
  const isKnown = (algorithm: string): boolean => types.has(algorithm.startsWith('rsa-') ? 'ssh-rsa' : algorithm);
  return [...all.filter(isKnown), ...all.filter((algorithm) => !isKnown(algorithm))];
}

/** Returns the fingerprint in the format of `ssh-keygen -l`. */
export const fingerprint = (blob: Buffer): string => `SHA256:${hash('sha256', blob, 'base64').replace(/={1,2}$/, '')}`;

/** Returns the key type, which is the first string of the blob (RFC 4253 §6.6). */
export function keyType(blob: Buffer): string {
  return blob.toString('latin1', 4, 4 + blob.readUInt32BE(0));
}

/** Appends a key to a known_hosts file. A missing file or directory is created with the modes that ssh uses. */
export async function recordHostKey(file: string, name: string, blob: Buffer, hashed: boolean): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  const line = `${hashed ? hashName(name) : name} ${keyType(blob)} ${blob.toString('base64')}\n`;
  const text = await readFile(file, 'latin1').catch(() => '');
  await appendFile(file, text === '' || text.endsWith('\n') ? line : `\n${line}`, { mode: 0o600 });
}

// sshd(8): |1|base64 salt|base64 HMAC-SHA1 of the name with the salt as key
function hashName(name: string): string {
  const salt = randomBytes(20);
  return `|1|${salt.toString('base64')}|${createHmac('sha1', salt).update(name).digest('base64')}`;
}
