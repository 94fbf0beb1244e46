/* evidence
needs: no lab
covers: [entries, scripts/build]
proves:
  Installation from an archive without install scripts, and from git: hosts without a cluster
*/

import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { root } from '../architecture/imports.ts';
import { cloneInto, packInto, succeed, writeFiles } from '../package/project.ts';

// Each way to install builds the package, and needs npm's registry or its cache.

const top = realpathSync(mkdtempSync(join(tmpdir(), 'konverge-install-')));
afterAll(() => rmSync(top, { recursive: true }));

async function commitSources(): Promise<string> {
  const repository = join(top, 'repository');
  cloneInto(repository);
  for (const name of ['.gitignore', 'package-lock.json']) copyFileSync(join(root, name), join(repository, name));
  await succeed(
    repository,
    'git init && git add . && git -c user.name=test -c user.email=test@example.com commit -m all',
  );
  return `git+file://${repository}`;
}

const hosts = `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({})),
  hosts: { here: { address: '127.0.0.1', local: true, become: { method: 'none' } } },
  groups: {},
});`;

const playbook = `import { defineRole, file, main, play, playbook, z } from 'konverge';
const greeting = defineRole({
  name: 'greeting',
  vars: z.strictObject({}),
  async run({ ensure }) {
    await ensure(file(\`\${process.cwd()}/greeting\`, { content: 'hello\\n' }));
  },
});
await main(import.meta, playbook('site', ({ all }) => [play('Greet', all, [greeting()])]));`;

test.each([
  ['an archive without install scripts', async () => `--ignore-scripts '${await packInto(top)}'`],
  ['a git URL', async () => `--ignore-scripts=false '${await commitSources()}'`],
])('installed from %s, the package runs a role', async (name, prepare) => {
  const project = join(top, name.replaceAll(' ', '-'));
  mkdirSync(join(project, 'group_vars'), { recursive: true });
  writeFiles(project, [
    ['package.json', '{ "type": "module" }'],
    ['hosts.ts', hosts],
    ['playbooks/site.ts', playbook],
  ]);
  await succeed(project, `npm install ${await prepare()}`);

  for (const command of ['npx konverge site', 'npx tsx playbooks/site.ts', 'node playbooks/site.ts']) {
    await succeed(project, command, { XDG_STATE_HOME: join(top, 'state') });
    expect(readFileSync(join(project, 'greeting'), 'utf8')).toBe('hello\n');
    rmSync(join(project, 'greeting'));
  }
});
