import { hostSet } from '../inventory/cluster.ts';
import type { Cluster, HostSet, HostView } from '../inventory/types.ts';
import type { Context, Step } from './role.ts';

/** Tests whether a playbook is responsible for a host. */
export type Scope<V> = (host: HostView<V>) => boolean;

export interface ScopedCluster<G extends string, V> {
  readonly cluster: Cluster<G, V>;
  /** Returns a step whose role sees only the hosts in scope, in `inventory` and `factsOfAll`. */
  readonly restrict: (step: Step<V>) => Step<V>;
}

/** Hides the hosts outside `scope` from a playbook and its roles. */
export function applyScope<G extends string, V>(
  cluster: Cluster<G, V>,
  scope: Scope<V> | undefined,
): ScopedCluster<G, V> {
  if (scope === undefined || [...cluster.all.hosts, ...cluster.leaving.hosts].every(scope))
    return { cluster, restrict: (step) => step };
  const filter = ({ hosts }: HostSet<V>): HostSet<V> => hostSet(hosts.filter(scope));
  const all = filter(cluster.all);
  return {
    cluster: {
      ...cluster,
      all,
      leaving: filter(cluster.leaving),
      group: (...names) => filter(cluster.group(...names)),
    },
    restrict: (step) => restrictStep(step, all.hosts),
  };
}

function restrictStep<V>(step: Step<V>, inventory: readonly HostView<V>[]): Step<V> {
  return {
    ...step,
    tagged: (...tags) => restrictStep(step.tagged(...tags), inventory),
    when: <W extends V>(condition: (host: HostView<W>) => boolean) => restrictStep<V>(step.when(condition), inventory),
    prepare(host) {
      const prepared = step.prepare(host, inventory);
      return { ...prepared, run: (context) => prepared.run(restrictContext(context, inventory)) };
    },
  };
}

/** A copy would read every property, and offline validation watches which ones the role reads. */
const restrictContext = (context: Context, inventory: readonly HostView[]): Context =>
  new Proxy(context, {
    get(target, key) {
      if (key === 'inventory') return inventory;
      if (key === 'use') return (step: Step) => target.use(restrictStep(step, inventory));
      return key === 'factsOfAll' ? (hosts = inventory) => target.factsOfAll(hosts) : Reflect.get(target, key);
    },
  });
