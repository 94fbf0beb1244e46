import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { root } from '../architecture/imports.ts';
import { pages, textOf } from './markdown.ts';
import { consoleOf, repository, runIn } from './pages.ts';

// Runs the commands of docs/operations that contact no host.

const examples = pages(join(root, 'docs/operations'))
  .flatMap((path) => consoleOf(textOf(path)))
  .filter(({ command }) => /--(validate|list-tasks)\b/.test(command));

const inventory = `import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from 'konverge/cluster';
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  hosts: { cp1: { address: '192.0.2.11' }, worker1: { address: '192.0.2.21' } },
  groups: { controlPlane: ['cp1'], workers: ['worker1'] },
});`;

let folder: string;
beforeAll(() => {
  folder = repository(
    new Map([
      ['hosts.ts', inventory],
      ['group_vars/all.yaml', 'versions: { kubernetes: "1.34.11" }\n'],
    ]),
  );
});
afterAll(() => rmSync(folder, { recursive: true }));

it.each(examples)('$command prints what its page shows', async ({ command, prints }) => {
  const script = command.replace('npx konverge', 'NO_COLOR=1 "$0" node_modules/konverge/dist/program.js');
  const { stdout, stderr } = await runIn(folder, 'sh', ['-c', script, process.execPath]);
  expect(stderr.replace(`inventory: ${folder}/hosts.ts\n`, '') + stdout).toBe(prints);
});
