import type { Translated } from './translate.ts';

export interface Placed {
  /** by the file of group_vars that it belongs into: `all`, or a group */
  readonly groups: ReadonlyMap<string, readonly Translated[]>;
  /** what only one host says */
  readonly hosts: ReadonlyMap<string, readonly Translated[]>;
}

/** One for all hosts: who has no Node, such as a machine for etcd alone, says nothing of them. */
const shared = /^(cluster|versions|mirror|checksums|network)$/;

/**
 * Where each setting is written, so that every host gets what it had: in `all` when all hosts say the same, else in the file
 * of a group whose members do, else beside the host. `said`: by host; `groups`: those that have a file, in their order.
 */
export function place(
  said: ReadonlyMap<string, readonly Translated[]>,
  groups: Readonly<Record<string, readonly string[]>>,
): Placed {
  const placed = { groups: new Map<string, Translated[]>(), hosts: new Map<string, Translated[]>() };
  const add = (to: Map<string, Translated[]>, key: string, setting: Translated): void => {
    to.set(key, [...(to.get(key) ?? []), setting]);
  };
  for (const [path, byHost] of byPath(said)) {
    let rest = [...said.keys()];
    const agreed = (members: readonly string[]): Translated | undefined => {
      const values = members.map((host) => byHost.get(host));
      const [first] = values;
      return first !== undefined && values.every((each) => same(each, first)) ? first : undefined;
    };
    const speakers = shared.test(path.split('.')[0] ?? '') ? [...byHost.keys()] : rest;
    for (const [group, members] of [['all', speakers] as const, ...Object.entries(groups)]) {
      const setting = members.some((host) => rest.includes(host)) ? agreed(members) : undefined;
      if (setting === undefined) continue;
      add(placed.groups, group, setting);
      rest = group === 'all' ? [] : rest.filter((host) => !members.includes(host));
    }
    for (const host of rest) {
      const setting = byHost.get(host);
      if (setting !== undefined) add(placed.hosts, host, setting);
    }
  }
  return placed;
}

const same = (one: Translated | undefined, other: Translated): boolean =>
  one !== undefined && JSON.stringify(one.value) === JSON.stringify(other.value);

/** path → host → what it says */
function byPath(said: ReadonlyMap<string, readonly Translated[]>): ReadonlyMap<string, Map<string, Translated>> {
  const paths = new Map<string, Map<string, Translated>>();
  for (const [host, settings] of said) {
    for (const setting of settings) {
      const path = setting.ours.join('.');
      paths.set(path, (paths.get(path) ?? new Map<string, Translated>()).set(host, setting));
    }
  }
  return paths;
}
