import { basename, dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { badInput } from '../core/errors.ts';
import { schemaOfAnyHost } from '../inventory/group-schemas.ts';
import type { InventoryDefinition, RoleVarsEntry, VarsSource } from '../inventory/types.ts';
import { getKind } from '../inventory/vars-names.ts';
import { createContext } from './context.ts';
import { type InventoryConventions, noConventions } from './conventions.ts';
import type { GroupMapping, GroupRequirements } from './groups.ts';
import { describeIgnoredVars, selectKonvergeVars } from './ignored-vars.ts';
import { readAnsibleInventory } from './read-inventory.ts';
import { type Contents, requireValid, type Selector, startReading, toReading } from './reading.ts';
import { readRepository } from './repository.ts';

interface FromAnsibleOptions<V, Group extends string, M> {
  readonly groups: { readonly [G in Group]: string | readonly string[] };
  readonly vars: VarsSource<V, M>;
  readonly repository?: string | undefined;
  readonly playbook?: string | readonly string[] | undefined;
  readonly roleVars?: readonly RoleVarsEntry[] | undefined;
  readonly ansibleVersion?: string | undefined;
}

/** Reads Ansible inventories. Its public form in commands/with-hooks.ts describes the options. @throws BadInput */
export function fromAnsible<V, const Group extends string, M = unknown>(
  file: string | URL | readonly (string | URL)[],
  { groups, vars, repository, playbook, roleVars = [], ansibleVersion }: FromAnsibleOptions<V, Group, M>,
  conventions: InventoryConventions = noConventions,
): InventoryDefinition<Group, V, M> {
  const entries = Object.entries<string | readonly string[]>(groups);
  const mapping = new Map(entries.map(([name, sources]) => [name, [sources].flat()]));
  const folder = resolve(repository ?? process.cwd());
  const paths = [file].flat().map((path) => (path instanceof URL ? fileURLToPath(path) : resolve(folder, path)));
  if (repository === undefined && (playbook !== undefined || roleVars.length > 0))
    throw badInput(
      `fromAnsible: the option ${playbook === undefined ? 'roleVars' : 'playbook'} needs the option repository`,
      {
        fix: 'add repository: import.meta.dirname',
      },
    );
  if (repository === undefined) return { vars, ...readMapped(paths, mapping, vars, ansibleVersion, conventions) };
  if (getKind(folder) !== 'directory')
    throw badInput(`fromAnsible: the repository ${folder} is not a directory`, { fix: 'pass import.meta.dirname' });
  if (basename(vars.folder) !== 'group_vars') {
    const fix =
      "pass the group_vars next to Ansible's playbooks, even if it does not exist: groupVars('group_vars', …)";
    throw badInput(`fromAnsible: Ansible does not read vars from ${vars.folder}`, { fix });
  }
  const playbookFolder = dirname(resolve(folder, vars.folder));
  const playbooks = [playbook ?? []].flat().map((path) => resolve(folder, path));
  const missing = playbooks.find((path) => getKind(path) !== 'file');
  if (missing !== undefined)
    throw badInput(`fromAnsible: the playbook ${missing} is not a file`, {
      fix: 'pass a path that starts in repository',
    });
  return {
    vars,
    ...readRepository(paths, { folder, playbookFolder, playbooks, mapping, roleVars }, vars, ansibleVersion),
  };
}

/**
 * Like `fromAnsible`, but detects groups by their names and aliases. Groups in `optional` may be missing,
 * and so may a group of groups, which keeps its child groups. A project in an Ansible repository keeps its mapping.
 */
export function detectAnsibleInventory<Group extends string, V>(
  file: string,
  { groups, vars, source }: Omit<InventoryDefinition<Group, V>, 'hosts'>,
  optional: readonly string[] = [],
  conventions: InventoryConventions = noConventions,
): InventoryDefinition<Group, V> {
  const version = source?.ansibleVersion;
  if (source?.repository !== undefined) return { vars, ...readRepository([file], source.repository, vars, version) };
  const names = Object.keys(groups);
  const parents = Object.entries<readonly string[]>(groups)
    .map(([name, members]) => [name, members.filter((member) => names.includes(member))] as const)
    .filter(([, children]) => children.length > 0);
  const parentNames = parents.map(([name]) => name);
  const required = names.filter((name) => !parentNames.includes(name));
  const inventory = readMapped(
    [file],
    { required, optional: [...optional, ...parentNames] },
    vars,
    version,
    conventions,
  );
  const nested = parents.map(([name, children]) => [name, [...children, ...(inventory.groups[name] ?? [])]] as const);
  const allGroups: Contents['groups'] = { ...inventory.groups, ...Object.fromEntries(nested) };
  return { vars, ...inventory, groups: allGroups };
}

function readMapped(
  paths: readonly string[],
  selection: GroupMapping | GroupRequirements,
  vars: VarsSource<unknown>,
  ansibleVersion: string | undefined,
  conventions: InventoryConventions,
): Contents {
  const schema = schemaOfAnyHost(vars);
  const reading = startReading(createContext(process.cwd(), ansibleVersion), (decrypt, context) => {
    const inventory = readAnsibleInventory(paths, selection, conventions, decrypt, context);
    const select: Selector = (host, skipFolder) => [
      ...selectKonvergeVars(inventory.vars.forHost(host, skipFolder), schema),
    ];
    return toReading(
      inventory,
      { paths, schema, select },
      {
        ansibleVersion,
        notes: (loaded) => [
          ...inventory.notes,
          ...inventory.vars.findUnmatchedFiles(loaded.folder),
          ...describeIgnoredVars(inventory, schema, loaded, conventions),
        ],
      },
    );
  });
  return requireValid(reading);
}
