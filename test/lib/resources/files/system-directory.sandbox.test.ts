import { describe, expect, test } from 'vitest';
import { directory, sh } from '../../../../lib/index.ts';
import { converge, runOn, shells } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

// The sandbox replaces the parent with an empty directory, so this system directory is missing.
const parent = '/usr/local';
const path = `${parent}/share`;

describe.each(shells)('directory() of a system directory in %s', (shell) => {
  test('creates a missing directory with mode 0755, whatever the umask', async () => {
    const { environment } = await sandbox({ folders: [parent] });
    const wrap = [...(environment.wrap ?? []), 'sh', '-c', 'umask 077 && exec "$@"', 'sh'];
    expect(await converge(shell, directory(path), { ...environment, wrap })).toHaveLength(1);
    const { stdout } = await runOn(shell, sh`stat -c '%F %a' ${path}`, environment);
    expect(stdout.toString()).toBe('directory 755\n');
    expect(await converge(shell, directory(path), environment)).toEqual([]);
  });

  test('keeps the mode of an existing directory', async () => {
    const { environment } = await sandbox({ folders: [parent] });
    await runOn(shell, sh`mkdir -m 700 ${path}`, environment);
    expect(await converge(shell, directory(path), environment)).toEqual([]);
    const { stdout } = await runOn(shell, sh`stat -c %a ${path}`, environment);
    expect(stdout.toString()).toBe('700\n');
  });
});
