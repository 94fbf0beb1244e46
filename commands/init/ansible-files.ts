import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { inspect } from 'node:util';
import { createContext } from '../../lib/ansible/context.ts';
import { isBuiltIn } from '../../lib/ansible/membership.ts';
import { parseSources } from '../../lib/ansible/read-inventory.ts';
import { badInput } from '../../lib/core/errors.ts';
import { findConfiguredInventories } from './ansible-inventory.ts';
import { findAnsibleVersion, type PlaybookChoice } from './ansible-playbook.ts';
import type { Files } from './cluster-files.ts';

export interface AnsibleFiles {
  readonly files: Files;
  readonly notes: readonly string[];
}

/** Writes an Ansible inventory into the starter's hosts.ts, and the repository's playbook into its site.ts. @throws BadInput */
export function buildAnsibleFiles(
  folder: string,
  inventories: readonly string[],
  playbook: PlaybookChoice,
  starter: Files,
): AnsibleFiles {
  if (!existsSync(folder))
    throw badInput(`${folder} does not exist`, { fix: 'pass the directory in which you run Ansible' });
  const enclosing = [...inventories, ...(findConfiguredInventories(folder) ?? [])].find((path) =>
    [...starter.keys()].some((file) => join(folder, file).startsWith(`${path}/`)),
  );
  if (enclosing !== undefined)
    throw badInput(`Ansible would read the new files as part of the inventory ${enclosing}`, {
      fix: 'pass a directory outside it',
    });
  const paths = inventories.map((path) => inspect(relative(folder, path))).join(', ');
  const version = findAnsibleVersion(folder);
  const { usable, ambiguous } = listGroups(folder, inventories, version);
  const entries = usable.map((name) => `    ${/^[A-Za-z]\w*$/.test(name) ? name : inspect(name)}: ${inspect(name)},\n`);
  const hosts = (starter.get('hosts.ts') ?? '')
    .replace("'group_vars'", inspect(join(playbook.folder, 'group_vars')))
    .replace(/^ {2}\/\/ The version/m, (comment) => `${formatPlaybookOption(playbook)}${comment}`)
    .replace(/(?<=ansibleVersion: )'.*'/, inspect(version))
    .replace('groups: {}', () => `groups: {\n${entries.join('')}  }`)
    .replace("('inventory'", () => (inventories.length === 1 ? `(${paths}` : `([${paths}]`));
  const site = writePlaybookStep(starter.get('playbooks/site.ts') ?? '', playbook.path);
  const notes = [
    describePlaybook(playbook),
    ...ambiguous.map((name) => `Note: hosts.ts omits the group ${name}, because a host has that name.`),
  ];
  return { files: new Map([...starter, ['hosts.ts', hosts], ['playbooks/site.ts', site]]), notes };
}

const formatPlaybookOption = ({ path }: PlaybookChoice): string =>
  path === undefined
    ? ''
    : `  // Ported roles also get the vars and logins of its plays.\n  playbook: ${inspect(path)},\n`;

/** Replaces the starter's play, which only connects to the hosts. */
function writePlaybookStep(site: string, path: string | undefined): string {
  if (path === undefined) return site;
  return site
    .replace(
      "playbook, tasks } from 'konverge';",
      "playbook } from 'konverge';\nimport { ansiblePlaybook } from 'konverge/ansible';",
    )
    .replace('Add your roles one at a time', 'Port one role at a time, and list it in `without`')
    .replace(
      /^ {2}play\(.*$/m,
      () => `  play('Run the Ansible playbook', all, [ansiblePlaybook(${inspect(path)}, { without: [] })]),`,
    );
}

const describePlaybook = ({ path }: PlaybookChoice): string =>
  path === undefined
    ? 'Note: found no Ansible playbook, so playbooks/site.ts only connects to the hosts. To run one, add ansiblePlaybook(PATH) there.'
    : `Ansible playbook: ${path}`;

/** Whether the file or directory can be read as an inventory. */
export function isInventory(folder: string, path: string): boolean {
  try {
    listGroups(folder, [path], undefined);
    return true;
  } catch {
    return false;
  }
}

interface Groups {
  readonly usable: readonly string[];
  /** Each has the name of a host, and other members than that host. */
  readonly ambiguous: readonly string[];
}

/** Inventory scripts may need the network and credentials, so they are not run and their groups are not listed. */
function listGroups(folder: string, inventories: readonly string[], version: string | undefined): Groups {
  const context = { ...createContext(folder, version), runScript: (): Buffer => Buffer.from('{}') };
  const { inventory, membership } = parseSources(inventories, () => undefined, context);
  const isAmbiguous = (name: string): boolean => inventory.hosts.has(name) && membership.hostsOf(name)?.join() !== name;
  const names = [...inventory.groups.keys()].filter((name) => !isBuiltIn(name));
  return { usable: names.filter((name) => !isAmbiguous(name)), ambiguous: names.filter(isAmbiguous) };
}
