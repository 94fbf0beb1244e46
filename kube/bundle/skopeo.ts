import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commandFailed } from '../../lib/core/errors.ts';
import { reveal } from '../../lib/core/secret.ts';
import { runLocal } from '../../lib/local/local-shell.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import type { Sources } from './context.ts';
import { parseSkopeoError } from './image-index.ts';

/** What the vars add to skopeo's own configuration. */
export interface SkopeoAccess extends Pick<Sources, 'registryOf'> {
  /** See `Network`. */
  readonly exports?: Script;
}

export interface Skopeo {
  /** Returns the manifest of an image. */
  readonly inspect: (ref: string) => Promise<string>;
  /** Copies an image into a directory, preserving its digests. */
  readonly copy: (ref: string, folder: string) => Promise<unknown>;
}

/** Calls `use` with a client for the registry of `ref`. A login is in a private file for that time. @throws CommandFailed */
export async function withSkopeo(
  ref: string,
  { exports = sh``, registryOf }: SkopeoAccess,
  use: (skopeo: Skopeo) => Promise<void>,
): Promise<void> {
  const [registry = ''] = ref.split('/', 1);
  const { login, isInsecure = false } = registryOf?.(registry) ?? {};
  const folder = mkdtempSync(join(tmpdir(), 'konverge-login-'));
  const authFile = join(folder, 'auth.json');
  const run = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await runLocal(sh`${exports}
skopeo ${args} ${login === undefined ? [] : ['--authfile', authFile]}`);
    if (code !== 0) throw commandFailed(parseSkopeoError(stderr));
    return stdout;
  };
  const insecure = (flag: string): readonly string[] => (isInsecure ? [`${flag}=false`] : []);
  try {
    if (login !== undefined) {
      const auth = Buffer.from(`${login.user}:${reveal(login.password)}`).toString('base64');
      writeFileSync(authFile, JSON.stringify({ auths: { [registry]: { auth } } }), { mode: 0o600 });
    }
    await use({
      inspect: (from) => run('inspect', '--raw', ...insecure('--tls-verify'), `docker://${from}`),
      copy: (from, to) =>
        run('copy', '--quiet', '--preserve-digests', ...insecure('--src-tls-verify'), `docker://${from}`, `dir:${to}`),
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
