import { knownMinor } from '../../kube/releases/index.ts';
import type { Problem } from '../../lib/index.ts';
import { getAtPath, revealAll } from '../../lib/internal.ts';
import type { ClusterVars } from '../vars.ts';
import { error, note } from './problems.ts';
import type { Rules } from './rules.ts';
import { type ClusterHost, isControlPlane, isEtcdMember, isNode } from './topology.ts';
import { type DefaultedVersion, isDefaultVersion } from './versions.ts';

/** The hosts whose value of a var is read. */
export interface Scope {
  /** Completes "only … use it". */
  readonly name: string;
  /** Completes "set it in …". */
  readonly place: string;
  readonly includes: (host: ClusterHost, index: number) => boolean;
}

export const allHosts: Scope = { name: 'hosts of the cluster', place: 'all.yaml', includes: () => true };

export const nodes: Scope = { name: 'Kubernetes nodes', place: 'all.yaml, or for a group of nodes', includes: isNode };

export const controlPlanes: Scope = {
  name: 'control-plane nodes',
  place: 'all.yaml or control-plane.yaml',
  includes: isControlPlane,
};

export const otherHosts: Scope = {
  name: 'hosts outside the control plane',
  place: 'all.yaml or workers.yaml',
  includes: (host) => !isControlPlane(host),
};

export const etcdMembers: Scope = { name: 'etcd members', place: 'all.yaml', includes: isEtcdMember };

export const etcdAndControlPlanes: Scope = {
  name: 'control-plane nodes and etcd members',
  place: 'all.yaml',
  includes: (host) => isControlPlane(host) || isEtcdMember(host),
};

export const firstHost: Scope = {
  name: 'checks of the whole cluster, which read the vars of the first host,',
  place: 'all.yaml',
  includes: (_, index) => index === 0,
};

export type Condition = (vars: ClusterVars) => Problem | undefined;

/** Where and when a var has an effect. */
export interface Effect {
  readonly scope: Scope;
  /** Returns the reason why the var is ignored with these vars. */
  readonly unused?: Condition;
  /** Returns the consequence if the hosts in the scope disagree. Without it, each host may have its own value. */
  readonly ifDifferent?: Condition;
  /** Returns the value as a whole, or undefined if it is not set. Default: each key that differs from the schema's default. */
  readonly read?: (vars: ClusterVars) => string | undefined;
}

export const unless =
  (isUsed: (vars: ClusterVars) => boolean, when: string, fix: string): Condition =>
  (vars) =>
    isUsed(vars) ? undefined : note(`has no effect ${when}`, fix);

export const setOnce = 'set it once, in all.yaml or control-plane.yaml';
export const differs =
  (consequence: string, report = note): Condition =>
  () =>
    report(consequence, setOnce);

export const anywhere: Effect = { scope: allHosts };
export const perNode: Effect = { scope: nodes };
export const perControlPlane: Effect = { scope: controlPlanes };
export const clusterWide: Effect = {
  scope: controlPlanes,
  ifDifferent: differs('the cluster has one value, which comes from the first healthy control-plane node'),
};

export const sameOnControlPlanes: Effect = {
  scope: controlPlanes,
  ifDifferent: differs('all control-plane nodes must have the same value', error),
};

/** Vars below `prefix` that are compared as a whole. */
export const wholeVars = (prefix: string, keys: string, effect: Effect): Readonly<Record<string, Effect>> =>
  Object.fromEntries(
    keys.split(' ').map((key) => {
      const read = (vars: ClusterVars): string | undefined => JSON.stringify(revealAll(getAtPath(vars, [prefix, key])));
      return [`${prefix}.${key}`, { ...effect, read }];
    }),
  );

/**
 * The entry of a component in `versions`, which counts only if the operator has set it. A Kubernetes version outside the
 * catalogue may require every entry, so none is reported as unused.
 */
export const versionEffect = (name: DefaultedVersion, effect: Effect): Readonly<Record<string, Effect>> => ({
  [`versions.${name}`]: {
    ...effect,
    ...(effect.unused && {
      unused: (vars) => (knownMinor(vars.versions.kubernetes) === undefined ? undefined : effect.unused?.(vars)),
    }),
    read: ({ versions }) => (isDefaultVersion(versions, name) ? undefined : versions[name]),
  },
});

/** What a feature declares about its vars. cluster/checks lists the features, and applies this. */
export interface Feature {
  /** By dotted path. A var without an entry has the effect of the nearest section that has one. */
  readonly effects: Readonly<Record<string, Effect>>;
  /** Rules of the programs that receive a var, beyond what its schema checks. The rule of a list applies to each item. */
  readonly rules?: Rules;
  readonly checks?: readonly ClusterCheck[];
  /** Checks with general rules. Like `rules`, they are silent about a var that the `checks` of any feature refuse. */
  readonly generalChecks?: readonly ClusterCheck[];
}

/** Returns the problems that it finds in the vars of all hosts. It does no I/O. */
export type ClusterCheck = (hosts: readonly ClusterHost[]) => readonly Problem[];

/** Runs `check` once for each distinct set of vars, and reports the result for every host that has them. */
export function checkEach(
  hosts: readonly ClusterHost[],
  check: (vars: ClusterVars) => readonly Problem[],
): readonly Problem[] {
  const results = new Map<ClusterVars, readonly Problem[]>();
  return hosts.flatMap(({ name: host, vars }) => {
    const problems = results.get(vars) ?? check(vars);
    results.set(vars, problems);
    return problems.map((problem) => ({ ...problem, host }));
  });
}

/** Applies a check of one host's vars to all hosts, or to those of a scope. */
export const onEachHost =
  (check: (vars: ClusterVars) => readonly Problem[], { includes }: Scope = allHosts): ClusterCheck =>
  (hosts) =>
    checkEach(hosts.filter(includes), check);
