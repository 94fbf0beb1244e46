import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { shellStub } from './release-archive.ts';
import { tempDir } from './resource-harness.ts';

const targets = '/lib/systemd/system';

/** Runs `systemd-analyze verify` on the units in a root that has their programs. Returns its errors, or an empty string. */
export async function verifyUnits(
  units: Readonly<Record<string, string>>,
  programs: readonly string[],
): Promise<string> {
  const root = await tempDir();
  for (const folder of ['etc/systemd/system', 'usr/lib/systemd/system', ...programs.map(dirname)]) {
    mkdirSync(join(root, folder), { recursive: true });
  }
  for (const name of readdirSync(targets).filter((file) => file.endsWith('.target'))) {
    cpSync(join(targets, name), join(root, 'usr/lib/systemd/system', name), { verbatimSymlinks: true });
  }
  for (const program of programs) {
    writeFileSync(join(root, program), shellStub(':'));
    chmodSync(join(root, program), 0o755);
  }
  for (const [name, content] of Object.entries(units)) writeFileSync(join(root, 'etc/systemd/system', name), content);
  const args = ['verify', '--man=no', '--recursive-errors=no', `--root=${root}`, ...Object.keys(units)];
  const { status, stderr, error } = spawnSync('systemd-analyze', args);
  if (error !== undefined)
    throw new Error('this test needs systemd-analyze: apt-get install systemd', { cause: error });
  return `${stderr.toString()}${status === 0 ? '' : `exit ${status}`}`.replaceAll(root, '').trim();
}
