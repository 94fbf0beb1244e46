import { withGroupTypes } from '../inventory/cluster.ts';
import type { Cluster, HostSet, HostView, InventoryDefinition, TypedCluster } from '../inventory/types.ts';
import type { BatchSize } from '../select/batches.ts';
import type { Guard } from './guard.ts';
import type { Step } from './role.ts';
import { applyScope, type Scope } from './scope.ts';
import type { Stages } from './stages.ts';
import { recordDefinition, recordUse } from './unused-playbooks.ts';

export type { Cluster } from '../inventory/types.ts';

export interface PlayOptions {
  readonly tags?: readonly string[];
  /** The batch size; the last entry of a list repeats. Default: all hosts at once, limited by `--forks`. */
  readonly serial?: BatchSize | readonly BatchSize[];
  /** These hosts run as with `serial: 1`, concurrently with the other hosts of the play. */
  readonly oneByOne?: Pick<HostSet<unknown>, 'hosts'>;
  /** The maximum number of hosts that run at once, without batching. */
  readonly throttle?: number;
  /** The play stops when more than this percentage of a batch has failed or is unreachable. Default: 100. */
  readonly maxFailPercent?: number;
  readonly anyErrorsFatal?: boolean;
  /** Later plays are probed only after this one, so that its checks fail sooner. It costs each host further round trips. */
  readonly endsPrefetch?: boolean;
}

export interface Play<V = unknown> {
  readonly title: string;
  readonly hosts: readonly HostView<V>[];
  readonly steps: readonly Step<V>[];
  readonly options: PlayOptions;
}

export interface Playbook<G extends string = string, V = unknown> {
  readonly name: string;
  /** Shown by `--help`. The first line is the summary that `konverge --help` lists. */
  readonly description?: string;
  /** Groups that the inventory may omit. A play on a missing group has no hosts. */
  readonly optional?: readonly G[];
  /** Returns next steps to print after the whole playbook succeeds, except with `--check` or `--json`. */
  readonly epilogue?: (run: FinishedRun) => string;
  /** Runs of this playbook that may have to come first. */
  readonly stages?: Stages<V>;
  /** Can refuse the whole run before its first change. */
  readonly guard?: Guard<V>;
  build(cluster: Cluster<G, V>): readonly Play<V>[];
}

export interface PlaybookOptions<Optional extends string, V>
  extends Pick<Playbook<Optional, V>, 'optional' | 'description' | 'epilogue' | 'stages' | 'guard'> {
  /** Selects the hosts that the playbook and its roles see. Default: all. */
  readonly scope?: Scope<V>;
}

export interface FinishedRun {
  /** The directory of the inventory. */
  readonly folder: string;
  /** The value of `--inventory`, if it was passed. */
  readonly inventoryFlag: string | undefined;
}

/**
 * Runs steps on a set of hosts. The hosts run in parallel, and each host runs its steps in order.
 * @example
 * ```ts
 * const upgrade = tasks('upgrade', ({ ensure }) => ensure(pkgUpgrade(), reboot()));
 * export const patch = playbook('patch', ({ all }) => [
 *   play('Upgrade two hosts at a time', all, [upgrade], { serial: 2 }),
 * ]);
 * ```
 */
export function play<V>(
  title: string,
  on: HostSet<V>,
  steps: readonly Step<NoInfer<V>>[],
  options: PlayOptions = {},
): Play<V> {
  return { title, hosts: on.hosts, steps, options };
}

/**
 * Defines a playbook. In `playbook<typeof inventory>('site', ({ group }) => [ … ])`, the inventory's type determines
 * the groups and vars. Optional groups are listed twice, for the compiler and for the run:
 * `playbook<typeof inventory, 'etcd'>('site', …, { optional: ['etcd'] })`.
 * @example
 * ```ts
 * const tools = tasks('tools', ({ ensure }) => ensure(pkg(['curl', 'git'])));
 * export const site = playbook('site', ({ all }) => [play('Install tools', all, [tools])]);
 *
 * await main(import.meta, site);
 * ```
 */
export function playbook<I extends InventoryDefinition<never>, Optional extends string = never>(
  name: string,
  build: (cluster: ClusterOf<I, Optional>) => readonly Play<VarsOf<I>>[],
  { optional = [], scope, ...texts }: PlaybookOptions<Optional, VarsOf<I>> = {},
): Playbook<GroupsOf<I> | Optional, VarsOf<I>> {
  return recordDefinition<Playbook<GroupsOf<I> | Optional, VarsOf<I>>>({
    name,
    optional,
    ...texts,
    build(inventory) {
      recordUse();
      const { cluster, restrict } = applyScope(inventory, scope);
      return build(withGroupTypes(cluster)).map((built) => ({ ...built, steps: built.steps.map(restrict) }));
    },
  });
}

/** What the `build` function of a playbook for the inventory `I` receives. */
export type ClusterOf<I, Optional extends string = never> = TypedCluster<
  GroupsOf<I> | Optional,
  VarsOf<I>,
  I extends InventoryDefinition<never, unknown, infer M> ? M : never
>;
export type GroupsOf<I> = I extends InventoryDefinition<infer G> ? G : never;
export type VarsOf<I> = I extends InventoryDefinition<never, infer V> ? V : never;
