import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { command, sh } from '../../../lib/index.ts';
import { converge, shells, tempDir } from '../../support/resource-harness.ts';

it.each(shells)('a command whose check is misspelled does not run, under %s', async (shell) => {
  const dir = await tempDir();
  const misspelled = command('a', { cwd: dir, unless: sh`tets -e done`, run: sh`touch done` });
  await expect(converge(shell, misspelled)).rejects.toMatchObject({
    message: expect.stringContaining('the program tets was not found'),
    details: { fix: expect.stringContaining('command -v tets &&') },
  });
  expect(existsSync(`${dir}/done`)).toBe(false);

  const install = (name: string) => sh`touch ${name} && chmod +x ${name}`;
  await converge(shell, command('named by run', { cwd: dir, unless: sh`./tool --version`, run: install('tool') }));
  const env = { PATH: `${dir}:/usr/bin:/bin`, NAME: 'other' };
  const guarded = { cwd: dir, env, unless: sh`command -v other && other`, run: sh`touch "$NAME" && chmod +x "$NAME"` };
  await converge(shell, command('guarded', guarded));
});

it.each([
  [
    { creates: '/srv/a' },
    'unless is missing, and creates is not an option',
    'replace creates with unless: sh`test -e PATH`',
  ],
  [{ removes: '/srv/a' }, 'unless is missing, and removes is not an option', 'unless: sh`test ! -e PATH`'],
  [{}, 'command x: unless is missing', 'add a check that exits 0 if there is nothing to do'],
  [{ unless: 'test -e /srv/a' }, 'command x: unless must be a script', 'the tag sh'],
])('a command with %j is refused with the fix', (options, message, fix) => {
  expect(() => command('x', { run: sh`true`, ...options })).toThrow(
    expect.objectContaining({
      message: expect.stringContaining(message),
      details: expect.objectContaining({ fix: expect.stringContaining(fix) }),
    }),
  );
});
