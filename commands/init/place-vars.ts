import { canonicalAddress, deepMerge, isPlainMap } from '../../lib/internal.ts';

interface PathValue {
  readonly path: readonly (string | number)[];
  readonly value: unknown;
}

export const nestVars = (vars: readonly PathValue[]): unknown =>
  vars
    .map(({ path, value }) => path.reduceRight<unknown>((child, key) => ({ [key]: child }), value))
    .filter(isPlainMap)
    .reduce(deepMerge, {});

/** Vars by the name of a host or group. */
export type VarsByName<V> = ReadonlyMap<string, readonly V[]>;

/** The vars that configure a program on the host itself, which may listen on the host's address. */
const programVars =
  /^(?:kubeadm\.(?:\w+ExtraArgs|kubelet|pods)|etcd\.extraArgs|containerd\.(?:extra|environment))(?:\.|$)/;

/** Whether a var gives a program one of these addresses of its host. Another host must not inherit such a value. */
export function hasOwnAddress({ path, value }: PathValue, addresses: readonly string[]): boolean {
  if (!programVars.test(path.join('.'))) return false;
  const text = JSON.stringify(value);
  const found = [...text.matchAll(/\d+(?:\.\d+){3}/g), ...text.matchAll(/[\da-f]*:[\da-f:]+/gi)];
  return found.some(([address]) => addresses.map(canonicalAddress).includes(canonicalAddress(address)));
}

/**
 * Decides where to write each var so that every host keeps its value: in `all` if all hosts agree, else in the file of
 * a group whose members agree, else in the host's entry. `groups` lists the groups that have a file, in order. Only the
 * hosts that `listAffected` returns for a path have to agree. A group of one does not get a value with its host's address.
 */
export function placeVars<V extends PathValue>(
  hostVars: VarsByName<V>,
  groups: Readonly<Record<string, readonly string[]>>,
  listAffected: (path: string) => readonly string[],
  listAddresses: (host: string) => readonly string[],
): { readonly groups: VarsByName<V>; readonly hosts: VarsByName<V> } {
  const placed = { groups: new Map<string, V[]>(), hosts: new Map<string, V[]>() };
  const append = (target: Map<string, V[]>, key: string, variable: V): void => {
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
      if (members.length === 1 && hasOwnAddress(common, members.flatMap(listAddresses))) continue;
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
function findCommonValue<V extends PathValue>(vars: readonly (V | undefined)[]): V | undefined {
  const json = JSON.stringify(vars[0]?.value);
  return vars.every((variable) => variable !== undefined && JSON.stringify(variable.value) === json)
    ? vars[0]
    : undefined;
}

/** Indexes vars by dotted path, then by host. */
function indexByPath<V extends PathValue>(hostVars: VarsByName<V>): ReadonlyMap<string, Map<string, V>> {
  const index = new Map<string, Map<string, V>>();
  for (const [host, vars] of hostVars) {
    for (const variable of vars) {
      const path = variable.path.join('.');
      index.set(path, (index.get(path) ?? new Map<string, V>()).set(host, variable));
    }
  }
  return index;
}
