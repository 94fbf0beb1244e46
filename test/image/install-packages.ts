import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const script = join(import.meta.dirname, 'install-packages.sh');

/** Installs Debian packages on this machine. @throws Error with the install command if not run as root */
export function installPackages(names: readonly string[]): void {
  if (names.length === 0) return;
  if (process.getuid?.() !== 0) throw new Error(`the tests need: sudo apt-get install ${names.join(' ')}`);
  process.stderr.write(`installing ${names.join(' ')} …\n`);
  // Only one apt can run at a time.
  const run = spawnSync('flock', [join(tmpdir(), 'konverge-apt.lock'), 'sh', script, ...names], { encoding: 'utf8' });
  if (run.status !== 0)
    throw new Error(`this machine could not be prepared for the tests:\n${run.stdout}${run.stderr}`);
}
