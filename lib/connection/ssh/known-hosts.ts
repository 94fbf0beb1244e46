import { statSync } from 'node:fs';
import { memoize } from '../../core/memoize.ts';
import { tryReadFile } from '../../core/paths.ts';
import { runProgram } from '../local-program.ts';

/**
 * Returns the lines of a known_hosts file that match `name`, like `ssh-keygen -F`, or '' if the file is missing. See
 * SSH_KNOWN_HOSTS FILE FORMAT in sshd(8).
 */
export async function findKnownHostsLines(name: string, file: string): Promise<string> {
  const { byName } = loadIndex(file);
  if (byName !== undefined) return byName.get(name.toLowerCase()) ?? '';
  return (await runProgram(['ssh-keygen', '-F', name, '-f', file])).stdout;
}

/** Matches a line without hashed names or patterns, and with a key type that every OpenSSH version supports. */
const plainLine =
  /^(?:@revoked |@cert-authority )?([\w.:,[\]%-]+) (?:ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(?:256|384|521)) AAAA/;

/** Starting ssh-keygen costs as much as a login, so a file with plain names is indexed once for all hosts. */
const loadIndex = memoize((file: string): { readonly byName?: ReadonlyMap<string, string> } => {
  const byName = new Map<string, string>();
  for (const line of (tryReadFile(file)?.toString('utf8') ?? '').split('\n')) {
    if (/^\s*(?:#|$)/.test(line)) continue;
    const [, names] = plainLine.exec(line) ?? [];
    // Only ssh-keygen can interpret any other line.
    if (names === undefined) return {};
    for (const name of new Set(names.toLowerCase().split(','))) byName.set(name, `${byName.get(name) ?? ''}${line}\n`);
  }
  return { byName };
}, getFileVersion);

/** Returns a cache key that changes whenever the file is written. */
function getFileVersion(file: string): string {
  try {
    const { ino, size, ctimeMs } = statSync(file, { throwIfNoEntry: false }) ?? {};
    return `${ino} ${size} ${ctimeMs} ${file}`;
  } catch {
    return file;
  }
}
