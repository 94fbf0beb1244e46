import { createHash } from 'node:crypto';
import { badInput } from '../../core/errors.ts';
import { isSha256 } from '../../schema/fields.ts';
import type { Change } from '../contract.ts';
import type { RepositoryKey } from '../needs.ts';

/** @throws BadInput for an invalid key text, URL or sha256 */
export function checkKey(name: string, key: RepositoryKey): void {
  if ('text' in key) {
    if (key.text.includes('-----BEGIN PGP PUBLIC KEY BLOCK-----')) return;
    throw badInput(`package repository ${name}: the key text is not an armored OpenPGP key`, {
      fix: 'use the output of gpg --armor --export',
    });
  }
  if (!/^(?:https?|file):\/\/\S+$/.test(key.url)) {
    throw badInput(`package repository ${name}: '${key.url}' is not an http, https or file URL`, {
      fix: 'use the full URL of the key, including https://',
    });
  }
  if (key.sha256 !== undefined && !isSha256(key.sha256)) {
    throw badInput(`package repository ${name}: '${key.sha256}' is not a sha256 (64 lower-case hex digits)`, {
      fix: 'use the output of sha256sum for the key file',
    });
  }
}

/** Compares the desired key with the key file on the host. */
export function keyChange(key: RepositoryKey, current: Buffer | undefined): readonly Change[] {
  const to = 'text' in key ? 'inline key' : key.url;
  if (current === undefined || current.length === 0) return [{ path: 'install key', to }];
  return isDesiredKey(key, current) ? [] : [{ path: 'replace key', to }];
}

function isDesiredKey(key: RepositoryKey, current: Buffer): boolean {
  if ('text' in key) return current.toString() === keyText(key.text);
  return key.sha256 === undefined || [current, dearmor(current)].some((bytes) => sha256(bytes) === key.sha256);
}

export const keyText = (text: string): string => `${text.trim()}\n`;

const sha256 = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');

/** Recovers the downloaded bytes of a binary key, which repo-apply.ts stores armored (RFC 9580 §6.2). */
function dearmor(armored: Buffer): Buffer {
  const body = /-----BEGIN [^\n]+\n\n([^=-]+=*)/.exec(armored.toString('latin1'))?.[1] ?? '';
  return Buffer.from(body, 'base64');
}
