import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { root } from '../architecture/imports.ts';
import { createRepository } from '../support/ansible-repository.ts';
import { checkoutWithDeclarations, installIn } from '../support/install-package.ts';
import { textOf } from './markdown.ts';
import { page, runIn, typeProblems } from './pages.ts';

const example = (word: string) =>
  page('reference/inventory.md')
    .split(/^```\w*$/m)
    .find((block, i) => i % 2 === 1 && block.includes(word)) ?? '';

it('the example of a dynamic inventory compiles, and lists the hosts of a stub of tofu', async () => {
  const folder = createRepository({
    'tsconfig.json': textOf('starter/plain/tsconfig.json'),
    'hosts.ts': example("'tofu'"),
    'ansible.ts': example('fromAnsible('),
    'bin/tofu': `#!/bin/sh\n[ "$*" = 'output -json web' ] && echo '{"web_1":"127.0.0.5"}'`,
    'playbooks/list.ts': `import { main, play, playbook, tasks } from 'konverge';
import type { inventory } from '../hosts.ts';
await main(import.meta, playbook<typeof inventory>('list', ({ group }) => [play('Web', group('web'), [tasks('none', async () => {})])]));`,
  });
  installIn(folder, checkoutWithDeclarations);
  vi.stubEnv('PATH', `${join(folder, 'bin')}:${process.env['PATH']}`);
  expect(await typeProblems(folder)).toBe('');
  const result = await runIn(folder, process.execPath, [join(root, 'dist/program.js'), 'list', '--list-hosts']);
  expect(result).toMatchObject({ code: 0, stdout: expect.stringContaining('web_1') });
});
