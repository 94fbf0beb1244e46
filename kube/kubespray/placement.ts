import type { TranslatedVar } from './translate.ts';

/** Vars by the name of a host or group. */
export type VarsByName = ReadonlyMap<string, readonly TranslatedVar[]>;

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
