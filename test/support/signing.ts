import { execFile } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

export interface Signer {
  readonly armored: string;
  readonly binary: Buffer;
  clearSign(from: string, to: string): Promise<void>;
  detachSign(from: string, to: string): Promise<void>;
  /** Signs every package below the directory. */
  signRpms(dir: string): Promise<void>;
}

/** Creates a signing key in `home`. The path must be short, because it holds gpg-agent's socket. */
export async function createSigner(home: string, name: string): Promise<Signer> {
  const gpg = (...args: readonly string[]) =>
    run('gpg', [
      '--homedir',
      home,
      '--batch',
      '--yes',
      '-u',
      name,
      '--pinentry-mode',
      'loopback',
      '--passphrase',
      '',
      ...args,
    ]);
  await gpg('--quick-gen-key', name, 'rsa2048', 'sign', 'never');
  await gpg('--output', join(home, `${name}.asc`), '--armor', '--export', name);
  await gpg('--output', join(home, `${name}.gpg`), '--export', name);
  return {
    armored: await readFile(join(home, `${name}.asc`), 'utf8'),
    binary: await readFile(join(home, `${name}.gpg`)),
    clearSign: async (from, to) => {
      await gpg('--output', to, '--clear-sign', from);
    },
    signRpms: async (dir) => {
      const names = await readdir(dir, { recursive: true });
      const files = names.filter((item) => item.endsWith('.rpm')).map((item) => join(dir, item));
      const macros = ['__gpg /usr/bin/gpg', `_gpg_path ${home}`, `_gpg_name ${name}`];
      await run('rpmsign', [...macros.flatMap((item) => ['--define', item]), '--addsign', ...files]);
    },
    detachSign: async (from, to) => {
      await gpg('--output', to, '--armor', '--detach-sign', from);
    },
  };
}

/** Stops the gpg-agent that gpg leaves running. */
export const stopGpgAgent = (home: string) => run('gpgconf', ['--homedir', home, '--kill', 'gpg-agent']);
