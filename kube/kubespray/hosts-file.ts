import type { AnsibleInventory } from '../../lib/ansible/read-inventory.ts';
import { deepMerge, isPlainMap } from '../../lib/core/objects.ts';
import { isSecret } from '../../lib/core/secret.ts';
import { formatOrigin, type Origin } from '../../lib/inventory/tree.ts';
import type { TranslatedVar } from './translate.ts';

/** Kept out of the template, so that import scanners do not take it for an import of this file. */
const clusterModule = 'konverge/cluster';

/** Renders hosts.ts. Passwords are omitted; `-k` and `-K` prompt for them. */
export function renderHostsFile({ file, hosts, groups, locate }: AnsibleInventory, hostVars: VarsByName): string {
  const hostLines = Object.entries(hosts).map(([name, entry]) => {
    const vars = hostVars.get(name) ?? [];
    const withVars = vars.length === 0 ? entry : { ...entry, vars: nestVars(vars) };
    return `    ${formatKey(name)}: ${formatLiteral(withoutSecrets(withVars))}, // ${formatFileLine(locate(name))}`;
  });
  // Kubespray's groups are already present under their konverge names.
  const groupLines = Object.entries(groups)
    .filter(([name]) => !/^(?:kube|k8s)[-_]|^calico[-_]rr$/.test(name))
    .map(([name, members]) => `    ${formatKey(name)}: ${formatLiteral(members)},`);
  return `import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from '${clusterModule}';

/** Imported from ${file}. \`address\` is the host's address in the cluster network. */
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  hosts: {
${hostLines.join('\n')}
  },
  groups: {
${groupLines.join('\n')}
  },
});
`;
}

/** Names the Kubespray var and its location, or the reason for a value that no var sets. */
export const formatSource = ({ name, origin }: Pick<TranslatedVar, 'name' | 'origin'>): string =>
  origin.file === '' ? name : `${name}, ${formatFileLine(origin)}`;

const formatFileLine = ({ file, line }: Origin): string => formatOrigin(line === undefined ? { file } : { file, line });

export const nestVars = (vars: readonly TranslatedVar[]): unknown =>
  vars
    .map(({ path, value }) => path.reduceRight<unknown>((child, key) => ({ [key]: child }), value))
    .filter(isPlainMap)
    .reduce(deepMerge, {});

function withoutSecrets(value: unknown): unknown {
  if (!isPlainMap(value)) return value;
  const entries = Object.entries(value).filter(([, child]) => child !== undefined && !isSecret(child));
  return Object.fromEntries(entries.map(([key, child]) => [key, withoutSecrets(child)]));
}

/** Formats a value as a TypeScript literal. */
function formatLiteral(value: unknown): string {
  if (typeof value === 'string')
    return `'${value.replaceAll('\\', '\\\\').replaceAll("'", "\\'").replaceAll('\n', '\\n')}'`;
  if (Array.isArray(value)) return `[${value.map(formatLiteral).join(', ')}]`;
  if (!isPlainMap(value)) return JSON.stringify(value) ?? 'undefined';
  const properties = Object.entries(value).map(([key, child]) => `${formatKey(key)}: ${formatLiteral(child)}`);
  return properties.length === 0 ? '{}' : `{ ${properties.join(', ')} }`;
}

const formatKey = (key: string): string => (/^[A-Za-z_$][\w$]*$/.test(key) ? key : formatLiteral(key));

/** Vars by the name of a host or group. */
type VarsByName = ReadonlyMap<string, readonly TranslatedVar[]>;

/**
 * Decides where to write each var so that every host keeps its value: in `all` if all hosts agree, else in the file of
 * a group whose members agree, else in the host's entry. `groups` lists the groups that have a file, in order. Only the
 * hosts that `listAffected` returns for a path have to agree.
 */
export function placeVars(
  hostVars: VarsByName,
  groups: Readonly<Record<string, readonly string[]>>,
  listAffected: (path: string) => readonly string[],
): { readonly groups: VarsByName; readonly hosts: VarsByName } {
  const placed = { groups: new Map<string, TranslatedVar[]>(), hosts: new Map<string, TranslatedVar[]>() };
  const append = (target: Map<string, TranslatedVar[]>, key: string, variable: TranslatedVar): void => {
    target.set(key, [...(target.get(key) ?? []), variable]);
  };
  for (const [path, byHost] of indexByPath(hostVars)) {
    const affected = new Set(listAffected(path));
    let remaining = [...affected];
    for (const [group, hosts] of [['all', remaining] as const, ...Object.entries(groups)]) {
      const members = hosts.filter((host) => affected.has(host));
      if (!members.some((host) => remaining.includes(host))) continue;
      const common = findCommonValue(members.map((host) => byHost.get(host)));
      if (common === undefined) continue;
      append(placed.groups, group, common);
      remaining = group === 'all' ? [] : remaining.filter((host) => !members.includes(host));
    }
    for (const host of remaining) {
      const variable = byHost.get(host);
      if (variable !== undefined) append(placed.hosts, host, variable);
    }
  }
  return placed;
}

/** Returns the first var if all are set to the same value. */
function findCommonValue(vars: readonly (TranslatedVar | undefined)[]): TranslatedVar | undefined {
  const json = JSON.stringify(vars[0]?.value);
  return vars.every((variable) => variable !== undefined && JSON.stringify(variable.value) === json)
    ? vars[0]
    : undefined;
}

/** Indexes vars by dotted path, then by host. */
function indexByPath(hostVars: VarsByName): ReadonlyMap<string, Map<string, TranslatedVar>> {
  const index = new Map<string, Map<string, TranslatedVar>>();
  for (const [host, vars] of hostVars) {
    for (const variable of vars) {
      const path = variable.path.join('.');
      index.set(path, (index.get(path) ?? new Map<string, TranslatedVar>()).set(host, variable));
    }
  }
  return index;
}
