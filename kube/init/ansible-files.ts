import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { inspect } from 'node:util';
import { createContext } from '../../lib/ansible/context.ts';
import { isBuiltIn } from '../../lib/ansible/membership.ts';
import { parseSources } from '../../lib/ansible/read-inventory.ts';
import { badInput } from '../../lib/core/errors.ts';
import { groupNamePattern } from '../../lib/inventory/groups.ts';
import { findAnsibleVersion, findPlaybook, type PlaybookChoice } from './ansible-playbook.ts';
import type { Files } from './cluster-files.ts';

export interface AnsibleFiles {
  readonly files: Files;
  readonly notes: readonly string[];
}

/** Writes an Ansible inventory into the starter's hosts.ts, and the repository's playbook into its site.ts. @throws BadInput */
export function buildAnsibleFiles(folder: string, inventories: readonly string[], starter: Files): AnsibleFiles {
  if (!existsSync(folder))
    throw badInput(`${folder} does not exist`, { fix: 'pass the directory in which you run Ansible' });
  const enclosing = inventories.find((path) => `${folder}/`.startsWith(`${path}/`));
  if (enclosing !== undefined)
    throw badInput(`Ansible would read the new files as part of the inventory ${enclosing}`, {
      fix: 'pass a directory outside it',
    });
  const paths = inventories.map((path) => inspect(relative(folder, path))).join(', ');
  const version = findAnsibleVersion(folder);
  const playbook = findPlaybook(folder);
  const groups = nameGroups(listGroups(folder, inventories, version));
  const entries = groups.flatMap(({ name, key }) =>
    key === undefined ? [] : `    ${key.includes('-') ? `'${key}'` : key}: ${inspect(name)},\n`,
  );
  const hosts = (starter.get('hosts.ts') ?? '')
    .replace("'group_vars'", inspect(join(playbook.folder, 'group_vars')))
    .replace(/(?<=ansibleVersion: )'.*'/, inspect(version))
    .replace('groups: {}', () => `groups: {\n${entries.join('')}  }`)
    .replace("('inventory'", () => (inventories.length === 1 ? `(${paths}` : `([${paths}]`));
  const site = writePlaybookStep(starter.get('playbooks/site.ts') ?? '', playbook.main);
  const notes = [
    describePlaybook(playbook),
    ...groups.flatMap(({ name, key }) =>
      key === undefined ? `Note: hosts.ts omits the group ${name}, because a host has that name.` : [],
    ),
  ];
  return { files: new Map([...starter, ['hosts.ts', hosts], ['playbooks/site.ts', site]]), notes };
}

/** Replaces the starter's play, which only connects to the hosts. */
function writePlaybookStep(site: string, path: string | undefined): string {
  if (path === undefined) return site;
  return site
    .replace("playbook, tasks } from 'konverge';", "playbook } from 'konverge';\nimport { ansiblePlaybook } from 'konverge/ansible';")
    .replace('Add your roles one at a time', 'Port one role at a time, and list it in `without`')
    .replace(/^ {2}play\(.*$/m, () => `  play('Run the Ansible playbook', all, [ansiblePlaybook(${inspect(path)}, { without: [] })]),`);
}

function describePlaybook({ main, candidates }: PlaybookChoice): string {
  if (main !== undefined) return `Ansible playbook: ${main}`;
  const found = candidates.length === 0 ? 'no Ansible playbook' : `several Ansible playbooks (${candidates.join(', ')})`;
  return `Note: found ${found}, so playbooks/site.ts only connects to the hosts. To run one, add ansiblePlaybook(PATH) there.`;
}

interface Groups {
  readonly names: readonly string[];
  readonly hosts: ReadonlySet<string>;
  /** Whether the name is also that of a host, and the group has other members. */
  isAmbiguous(name: string): boolean;
}

/** Inventory scripts may need the network and credentials, so they are not run and their groups are not listed. */
function listGroups(folder: string, inventories: readonly string[], version: string): Groups {
  const context = { ...createContext(folder, version), runScript: (): Buffer => Buffer.from('{}') };
  const { inventory, membership } = parseSources(inventories, () => undefined, context);
  return {
    names: [...inventory.groups.keys()].filter((name) => !isBuiltIn(name)),
    hosts: new Set(inventory.hosts.keys()),
    isAmbiguous: (name) => inventory.hosts.has(name) && membership.hostsOf(name)?.join() !== name,
  };
}

/** Chooses the key of each group in hosts.ts: `a_b` for `a.b`, which is no valid name there. */
function nameGroups({ names, hosts, isAmbiguous }: Groups): readonly { name: string; key: string | undefined }[] {
  const taken = new Set([...names, ...hosts]);
  return names.map((name) => {
    if (isAmbiguous(name)) return { name, key: undefined };
    if (groupNamePattern.test(name)) return { name, key: name };
    let key = name.replaceAll(/[^\w-]/g, '_').replace(/^(?![A-Za-z])/, 'group_');
    while (taken.has(key)) key += '_';
    taken.add(key);
    return { name, key };
  });
}
