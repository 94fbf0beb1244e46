import { createHash } from 'node:crypto';
import { rmSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sh } from '../../lib/script/sh.ts';
import { publicKey } from '../support/public-key.ts';
import { runOn } from '../support/resource-harness.ts';
import { exampleHost } from './example-host.ts';
import { textOf } from './markdown.ts';
import { type Example, examplesOf, page, repository, typeProblems } from './pages.ts';

// Makes each example of the resource reference a play. Dry runs without a network print their output.

const examples = [
  'resources',
  'file-resources',
  'package-resources',
  'firewall',
  'pip',
  'compose',
  'system-resources',
].flatMap((name) => examplesOf(page(`reference/${name}.md`)));
const withOutput = examples.filter(({ prints }) => prints !== undefined);
const fails = ({ prints = '' }: Example): boolean => /^✖/m.test(prints);
/** A failure ends its run, so each example that fails has a run of its own. */
const runs = [withOutput.filter((example) => !fails(example)), ...withOutput.filter(fails).map((example) => [example])];

const context = ['ensure', 'host', 'note', 'read', 'template'];
const sha256 = createHash('sha256').update('example').digest('hex');

function playbookOf(bodies: readonly Example[]): string {
  const called = new Set(bodies.flatMap(({ code }) => code.match(/(?<![\w.])[a-z]\w+(?=\()/g) ?? []));
  const imports = [...called].filter((name) => !context.includes(name));
  const plays = bodies.map(
    (example, i) => `play('Example ${i}', all, [
  tasks('app', async ({ ${context.join(', ')} }) => {\n${example.code}},
    { dir: import.meta.dirname }),
]),`,
  );
  return `import { main, play, playbook, secret, secretText, sh, tasks, ${imports.join(', ')} } from 'konverge';
const vars = { password: secret('correct horse'), keys: ['${publicKey('ada')} ada'], sha256: '${sha256}' };
await main(import.meta, playbook('examples', ({ all }) => [\n${plays.join('\n')}\n]));\n`;
}

const inventory = `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({})),
  hosts: { web1: { address: '127.0.0.1', local: true } },
  groups: {},
});`;

const namespace = (name: string): string => `apiVersion: v1\nkind: Namespace\nmetadata: { name: ${name} }\n`;

let folder: string;
beforeAll(() => {
  folder = repository(
    new Map([
      ['tsconfig.json', textOf('starter/plain/tsconfig.json')],
      ['hosts.ts', inventory],
      ['group_vars/all.yaml', '{}\n'],
      ['playbooks/all.ts', playbookOf(examples)],
      ...runs.map((run, i) => [`playbooks/run${i}.ts`, playbookOf(run)] as const),
      ['playbooks/templates/shop.service.ejs', '[Service]\nExecStart=/usr/local/bin/shop\n'],
      ['playbooks/templates/shop.yaml.ejs', ['shop', 'shop-test'].map(namespace).join('---\n')],
      ['playbooks/files/site/index.html', 'Welcome\n'],
      ['playbooks/files/compose.yaml', 'services: {}\n'],
      ['playbooks/files/agent_2.1_all.deb', '!<arch>\n'],
    ]),
  );
});
afterAll(() => rmSync(folder, { recursive: true }));

it('the examples compile', async () => {
  expect(await typeProblems(folder)).toBe('');
});

it.for([...runs.entries()])('the examples of run %i print what the pages show', async ([index, run]) => {
  const host = await exampleHost();
  const dryRun = sh`cd ${folder} &&
NO_COLOR=1 unshare --net ${process.execPath} node_modules/konverge/dist/program.js ${`run${index}`} --check --diff`;
  const { stdout, stderr } = await runOn('dash', dryRun, host.environment);
  const printed = [...stdout.toString().matchAll(/^Example \d+ .*\n— app\n((?:.+\n)*)/gm)].map(([, lines]) => lines);
  const actual = run.map(({ code, prints = '' }, i) => ({
    code,
    prints: prints.includes('--- before') ? printed[i] : printed[i]?.replaceAll(/^ .*\n/gm, ''),
  }));
  expect.soft(actual, stderr.toString()).toEqual(run);
});
