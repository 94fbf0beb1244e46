// Finds and reads the files of the lookups `file` and `template`.

import { isUtf8 } from 'node:buffer';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { badInput } from '../core/errors.ts';
import { readInputFile } from '../core/input-file.ts';
import { secret } from '../core/secret.ts';
import { isVaultText, refuseVault, type VaultDecryptor } from '../inventory/decryption.ts';
import type { LeafTree } from '../inventory/tree.ts';
import { expandPath } from './config.ts';
import type { AnsibleContext } from './context.ts';
import type { LookupFile, LookupFiles } from './jinja/data.ts';
import { readManagedText } from './managed.ts';

/** Each file is read once. The result takes a function that receives the content of each vault file that is used. */
export function openLookupFiles(
  base: string,
  { config, decryptVault = refuseVault }: AnsibleContext,
): (onSensitive: (leaf: LeafTree) => void) => LookupFiles {
  const files = new Map<string, LookupFile>();
  return (onSensitive) => ({
    base,
    managed: () => readManagedText(config),
    find(name, folder, first) {
      const path = listCandidates(name, [first ?? [], join(base, folder), base].flat()).find(existsSync);
      if (path === undefined) return undefined;
      const file = files.getOrInsertComputed(path, () => readLookupFile(path, decryptVault));
      if (file.isSecret)
        onSensitive({ kind: 'leaf', origin: { file: path }, value: file.text, encrypted: 'value', vault: true });
      return file;
    },
  });
}

/** A relative path is not normalized: `files/../x` exists only if `files` does. */
const listCandidates = (name: string, folders: readonly string[]): readonly string[] =>
  /^[~/]/.test(name) ? [expandPath(name, '/', process.env)] : folders.map((folder) => `${folder}/${name}`);

/** Unlike other input files, it keeps a byte order mark and CR, as in Ansible. @throws BadInput */
function readLookupFile(path: string, decryptVault: VaultDecryptor): LookupFile {
  const stored = readInputFile(path);
  const isSecret = Buffer.isBuffer(stored) && isVaultText(stored.toString('utf8'));
  const bytes = isSecret ? decryptVault(stored.toString('utf8')) : stored;
  if (!Buffer.isBuffer(bytes)) throw badInput(`${path} ${bytes.problem}`, { fix: bytes.fix });
  if (!isUtf8(bytes)) throw badInput(`${path} is not UTF-8 text`, { fix: 'convert it, or store its base64 encoding' });
  const text = bytes.toString('utf8');
  // This masks it in all output.
  if (isSecret) secret(text);
  return { path, text, isSecret };
}
