import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { root } from '../architecture/imports.ts';
import { consoleOf, filesOf, page, repository, runIn, typeProblems } from './pages.ts';

test('the examples that extend site and upgrade compile, and print what the page shows', async () => {
  const guide = page('extending/playbooks.md');
  const starter = ['tsconfig.json', 'group_vars/all.yaml'].map(
    (path) => [path, readFileSync(join(root, 'starter/cluster', path), 'utf8')] as const,
  );
  const storage = filesOf(page('operations/draining.md')).get('playbooks/upgrade.ts') ?? '';
  const folder = repository(new Map([...starter, ...filesOf(guide), ['playbooks/storage.ts', storage]]));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const run = (args: readonly string[]) => runIn(folder, process.execPath, [join(root, 'dist/program.js'), ...args]);
  expect(await typeProblems(folder)).toBe('');
  expect(consoleOf(guide)).toHaveLength(1);
  for (const { command, prints } of consoleOf(guide))
    expect(await run(command.split(' ').slice(2))).toMatchObject({ code: 0, stdout: prints });
  for (const name of ['sit', 'playbooks/site.ts'])
    expect(await run([name])).toMatchObject({ code: 3, stderr: expect.stringContaining('npx konverge site?') });
  expect(await run(['upgrade', '--list-hosts', '--tags', 'after-node'])).toMatchObject({ stdout: 'cp1\nworker1\n' });
  expect(await run(['storage', '--validate'])).toMatchObject({ code: 0 });
}, 300_000);
