import { chmodSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { root } from '../architecture/imports.ts';
import { shell, succeed } from '../package/project.ts';
import { filesOf, page, repository } from './pages.ts';

// Runs the documented role package, with the documented inventory that reads a secret from a command.

const site = `import { main, play, playbook } from 'konverge';
import { motd } from '@example/motd';
await main(import.meta, playbook('site', ({ all }) => [play('Greet', all, [motd({ team: 'ops' })])]));`;
const installed = 'node_modules/@example/motd';

let folder: string;
beforeAll(async () => {
  folder = repository(
    new Map([
      ...filesOf(page('extending/sharing.md')),
      ['hosts.ts', /```ts\n([^]*?)```/.exec(page('operations/secrets.md'))?.[1] ?? ''],
      ['playbooks/site.ts', site],
      ['group_vars/all.yaml', '{}\n'],
      // A stub of the secret store's client.
      ['bin/pass', '#!/bin/sh\necho "$*" >>calls; echo stored-password; exit ${STATUS:-0}\n'],
    ]),
  );
  chmodSync(join(folder, 'bin/pass'), 0o755);
  await succeed(
    folder,
    `npm pack ./motd && mkdir -p ${installed} && tar xf *.tgz --strip-components 1 -C ${installed}`,
  );
});
afterAll(() => rmSync(folder, { recursive: true }));

const run = (flags: string, env = {}) =>
  shell(folder, `PATH=$PWD/bin:$PATH node node_modules/konverge/dist/program.js site ${flags}`, env);

it('validates the packed role and its template, and looks the secret up once', async () => {
  expect(await run('--validate')).toMatchObject({ code: 0 });
  expect(readFileSync(join(folder, 'calls'), 'utf8')).toBe('show db\n');
});

it('prints the secret neither as a var nor if the command fails', async () => {
  const [shown, failed] = await Promise.all([run('--show-vars db1'), run('--validate', { STATUS: '1' })]);
  expect(shown.stdout).toMatch(/dbPassword.*•••••/);
  expect(failed).toMatchObject({ code: 3, stderr: expect.stringContaining('cannot read the secret db') });
  expect(JSON.stringify([shown, failed])).not.toContain('stored-password');
});

it('names a second copy of konverge and the fix, without a stack trace', async () => {
  const copy = join(folder, installed, 'node_modules/konverge');
  await succeed(
    root,
    `mkdir -p ${copy} && cp -r package.json dist entries ${copy} && ln -s "$PWD/node_modules" ${copy}`,
  );
  const { code, stderr } = await run('--validate');
  expect(code).toBe(1);
  expect(stderr).toMatch(/^konverge is loaded twice.*\nfix: .*peerDependencies.*\n$/);
  expect(stderr).toContain(copy);
});
