import { statSync } from 'node:fs';
import { tryReadFile } from '../../core/paths.ts';
import { memoize } from '../../core/memoize.ts';
import { runProgram } from '../local-program.ts';

/**
 * The lines of a known_hosts file that speak of this name, as `ssh-keygen -F` finds them; sshd(8), SSH_KNOWN_HOSTS FILE FORMAT.
 * A file that is not there has none.
 */
export async function findKnownHostsLines(name: string, file: string): Promise<string> {
  const { byName } = indexOf(file);
  if (byName !== undefined) return byName.get(name.toLowerCase()) ?? '';
  return (await runProgram(['ssh-keygen', '-F', name, '-f', file])).stdout;
}

interface Index {
  /** undefined = the file has a line that is not plain, and is left to ssh-keygen */
  readonly byName?: ReadonlyMap<string, string>;
}

/** Neither hashed names nor patterns, and a key of a kind that every OpenSSH knows. */
const plainLine =
  /^(?:@revoked |@cert-authority )?([\w.:,[\]%-]+) (?:ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(?:256|384|521)) AAAA/;

/** To start ssh-keygen costs as much as the whole login: a file that spells its names out is read once for all hosts. */
const indexOf = memoize((file: string): Index => {
  const byName = new Map<string, string>();
  for (const line of (tryReadFile(file)?.toString('utf8') ?? '').split('\n')) {
    if (/^\s*(?:#|$)/.test(line)) continue;
    const [, names] = plainLine.exec(line) ?? [];
    if (names === undefined) return {};
    for (const name of new Set(names.toLowerCase().split(','))) byName.set(name, `${byName.get(name) ?? ''}${line}\n`);
  }
  return { byName };
}, versionOf);

/** Another one whenever the file has been written to. */
function versionOf(file: string): string {
  try {
    const { ino, size, ctimeMs } = statSync(file, { throwIfNoEntry: false }) ?? {};
    return `${ino} ${size} ${ctimeMs} ${file}`;
  } catch {
    return file;
  }
}
