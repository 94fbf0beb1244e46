import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { inspect } from 'node:util';
import { createContext } from '../../lib/ansible/context.ts';
import { isBuiltIn } from '../../lib/ansible/membership.ts';
import { parseSources } from '../../lib/ansible/read-inventory.ts';
import { badInput } from '../../lib/core/errors.ts';
import { groupNamePattern } from '../../lib/inventory/groups.ts';
import type { Files } from './cluster-files.ts';

const playbook = `#!/usr/bin/env -S node --import tsx
import { main, play, playbook, tasks } from 'konverge';
import type { inventory } from '../hosts.ts';

// Add your roles one at a time: node_modules/konverge/docs/migrating/ansible.md. Run it with: npx konverge site
export const site = playbook<typeof inventory>('site', ({ all }) => [
  play('Connect to all hosts', all, [tasks('connect', async ({ facts, note }) => note(\`runs \${facts.os.id}\`))]),
]);

await main(import.meta, site);
`;

/** Returns the files of a project in an Ansible repository. Ansible reads none of them. @throws BadInput */
export function buildAnsibleFiles(folder: string, inventories: readonly string[], starter: Files): Files {
  if (!existsSync(folder))
    throw badInput(`${folder} does not exist`, { fix: 'pass the directory in which you run Ansible' });
  const enclosing = inventories.find((path) => `${folder}/`.startsWith(`${path}/`));
  if (enclosing !== undefined)
    throw badInput(`Ansible would read the new files as part of the inventory ${enclosing}`, {
      fix: 'pass a directory outside it',
    });
  const paths = inventories.map((path) => inspect(relative(folder, path))).join(', ');
  const groups = listGroups(folder, inventories).map(
    (name) => `    ${name.includes('-') ? `'${name}'` : name}: '${name}',\n`,
  );
  const hasVars = (parent: string): boolean =>
    ['group_vars', 'host_vars'].some((name) => existsSync(join(folder, parent, name)));
  const hosts = `import { fromAnsible, groupVars, z } from 'konverge';

// Hosts, groups and vars stay in Ansible's files: node_modules/konverge/docs/reference/inventory.md
export const inventory = fromAnsible(${inventories.length === 1 ? paths : `[${paths}]`}, {
  repository: import.meta.dirname,
  // The groups that playbooks use, with their names in the inventory.
  groups: {
${groups.join('')}  },
  // The vars that ported roles read, for all hosts or for a group, such as http_port: z.number()
  vars: groupVars('${hasVars('playbooks') ? 'playbooks/' : ''}group_vars', {
    all: z.strictObject({}),
  }),
});
`;
  const shared = [...starter].filter(([path]) => ['.gitignore', 'register.ts', 'tsconfig.json'].includes(path));
  return new Map([['hosts.ts', hosts], ['playbooks/site.ts', playbook], ...shared]);
}

/** Inventory scripts may need the network and credentials, so they are not run and their groups are not listed. */
function listGroups(folder: string, inventories: readonly string[]): readonly string[] {
  const context = { ...createContext(folder), runScript: (): Buffer => Buffer.from('{}') };
  const { inventory, membership } = parseSources(inventories, () => undefined, context);
  const isAmbiguous = (name: string): boolean => inventory.hosts.has(name) && membership.hostsOf(name)?.join() !== name;
  return [...inventory.groups.keys()].filter(
    (name) => !isBuiltIn(name) && groupNamePattern.test(name) && !isAmbiguous(name),
  );
}
