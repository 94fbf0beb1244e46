import { isDeepStrictEqual } from 'node:util';
import { isSecret, type Problem, reveal } from '../../lib/index.ts';
import { getAtPath, getOwn, keysAt, memoize, withoutLeavingHosts } from '../../lib/internal.ts';
import { allHosts, type Effect, type Feature, type Scope } from '../core/feature.ts';
import { note, type Path } from '../core/problems.ts';
import type { ClusterHost } from '../core/topology.ts';
import { isMap } from '../core/values.ts';
import { type ClusterVars, clusterVars } from '../vars.ts';

/** One value that the operator has set. */
interface Setting {
  readonly path: Path;
  /** Equal for the same path and value. It can contain a secret, so it is never printed. */
  readonly id: string;
}

type ListSettings = (host: ClusterHost) => readonly Setting[];

type Effects = Feature['effects'];

/** Returns the effect of each var of the schema: its own, or else that of the nearest section that has one. */
export function resolveEffects(declared: Effects, path: readonly string[] = [], inherited?: Effect): Effects {
  const effect = getOwn(declared, path.join('.')) ?? inherited;
  const keys = effect?.read === undefined ? keysAt(clusterVars, path) : undefined;
  if (keys === undefined) return effect === undefined ? {} : { [path.join('.')]: effect };
  return Object.fromEntries(keys.flatMap((key) => Object.entries(resolveEffects(declared, [...path, key], effect))));
}

/** Reports each value that no host uses, and each cluster-wide value on which the hosts disagree. */
export function checkEffects(all: readonly ClusterHost[], effects: Effects): readonly Problem[] {
  const hosts = withoutLeavingHosts(all);
  const members = memoize((scope: Scope) => hosts.filter(scope.includes));
  return Object.entries(effects).flatMap(([name, effect]) =>
    checkVar(name.split('.'), effect, hosts, members(effect.scope)),
  );
}

function checkVar(
  path: readonly string[],
  effect: Effect,
  hosts: readonly ClusterHost[],
  inScope: readonly ClusterHost[],
): readonly Problem[] {
  const { scope, unused, ifDifferent, read = (vars: ClusterVars): unknown => getAtPath(vars, path) } = effect;
  if (scope === allHosts && unused === undefined && ifDifferent === undefined) return [];
  const users = unused === undefined ? inScope : inScope.filter(({ vars }) => unused(vars) === undefined);
  const [first] = users;
  const expected = first && read(first.vars);
  // The usual case: all hosts have one value, and some use it.
  if (first !== undefined && hosts.every(({ vars }) => vars === first.vars || isSame(read(vars), expected))) return [];
  const cache = new Map<ClusterVars, readonly Setting[]>();
  const settingsOf: ListSettings = ({ vars }) => {
    const settings = cache.get(vars) ?? listSettings(path, read(vars), effect.read === undefined);
    cache.set(vars, settings);
    return settings;
  };
  return [...findUnused(effect, hosts, users, settingsOf), ...findDifferences(effect, users, settingsOf)];
}

function findUnused(
  { scope, unused }: Effect,
  hosts: readonly ClusterHost[],
  users: readonly ClusterHost[],
  settingsOf: ListSettings,
): readonly Problem[] {
  const used = new Set(users.flatMap(settingsOf).map(({ id }) => id));
  const outOfScope = note(`has no effect here: only ${scope.name} use it`, `remove it, or set it in ${scope.place}`);
  return hosts.flatMap((host) =>
    settingsOf(host)
      .filter(({ id }) => !used.has(id))
      .map(({ path }) => ({ ...(unused?.(host.vars) ?? outOfScope), path, host: host.name })),
  );
}

/** Compares each host with the first. A difference is reported once, for a host that sets the value. */
function findDifferences(
  { ifDifferent }: Effect,
  [first, ...others]: readonly ClusterHost[],
  settingsOf: ListSettings,
): readonly Problem[] {
  const problem = first && ifDifferent?.(first.vars);
  if (first === undefined || problem === undefined) return [];
  const problems = new Map<string, Problem>();
  for (const other of others) {
    const message = `differs between ${first.name} and ${other.name}: ${problem.message}`;
    for (const [host, counterpart] of [
      [other, first],
      [first, other],
    ] as const) {
      for (const { path, id } of settingsOf(host)) {
        if (problems.has(path.join('.')) || settingsOf(counterpart).some((setting) => setting.id === id)) continue;
        problems.set(path.join('.'), { ...problem, message, path, host: host.name });
      }
    }
  }
  return [...problems.values()];
}

const serialize = (value: unknown): string => JSON.stringify(isSecret(value) ? reveal(value) : value);

const isSame = (a: unknown, b: unknown): boolean => a === b || serialize(a) === serialize(b);

/** Lists the values at and below `path`, one for each key of a map, so that a note can name its line. */
function listSettings(path: Path, value: unknown, skipDefault: boolean): readonly Setting[] {
  if (value === undefined || (skipDefault && isDeepStrictEqual(value, getDefault(path)))) return [];
  if (!isMap(value) || isSecret(value)) return [{ path, id: `${path.join('.')}=${serialize(value)}` }];
  return Object.entries(value).flatMap(([key, child]) => listSettings([...path, key], child, false));
}

const defaults = new Map<unknown, unknown>();

function getDefault([name, ...rest]: Path): unknown {
  if (!defaults.has(name)) defaults.set(name, getOwn(clusterVars.shape, String(name))?.safeParse(undefined).data);
  return getAtPath(defaults.get(name), rest);
}
