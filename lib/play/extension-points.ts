import { badInput } from '../core/errors.ts';
import { isObject } from '../core/objects.ts';
import { didYouMean } from '../core/suggest.ts';
import type { Cluster, InventoryDefinition } from '../inventory/types.ts';
import type { ClusterOf, GroupsOf, Play, Playbook, PlaybookOptions, VarsOf } from './play.ts';
import type { Step } from './role.ts';
import { applyScope } from './scope.ts';
import { recordDefinition, recordUse } from './unused-playbooks.ts';

/** The names of the places where a playbook accepts further plays, and further steps within its own plays. */
export interface PointNames<Plays extends string = string, Steps extends string = string> {
  readonly plays: readonly Plays[];
  readonly steps?: readonly Steps[];
}

/** What has been added at each extension point. */
export type Additions<V, Plays extends string, Steps extends string> = {
  readonly [Point in Plays]: readonly Play<V>[];
} & { readonly [Point in Steps]: readonly Step<V>[] };

/** A playbook with named extension points. */
export interface ExtensiblePlaybook<G extends string, V, Plays extends string, Steps extends string = never>
  extends Playbook<G, V> {
  /**
   * Returns a copy with further plays and steps, as in `site.extend<typeof inventory>(({ group }) => ({ afterCluster: [ … ] }))`.
   * The inventory must have at least the playbook's vars. Optional groups are declared as for `playbook`.
   */
  extend<I extends InventoryDefinition<never, V>, Optional extends string = never>(
    build: (cluster: ClusterOf<I, Optional>) => Partial<Additions<VarsOf<I>, Plays, Steps>>,
    options?: Pick<PlaybookOptions<Optional, never>, 'optional' | 'description'> & { readonly name?: string },
  ): ExtensiblePlaybook<G | GroupsOf<I> | Optional, VarsOf<I>, Plays, Steps>;
}

export interface ExtensionPoints<Plays extends string, Steps extends string> {
  /** Like `playbook`, but `build` also receives the additions, and places each at its point. */
  playbook<I extends InventoryDefinition<never>, Optional extends string = never>(
    name: string,
    build: (cluster: ClusterOf<I, Optional>, added: Additions<VarsOf<I>, Plays, Steps>) => readonly Play<VarsOf<I>>[],
    options?: PlaybookOptions<Optional, VarsOf<I>>,
  ): ExtensiblePlaybook<GroupsOf<I> | Optional, VarsOf<I>, Plays, Steps>;
}

type Item = Play | Step;
type Items = Readonly<Record<string, readonly Item[] | undefined>>;

interface Definition extends PlaybookOptions<string, unknown> {
  readonly name: string;
  readonly points: PointNames;
  readonly build: (cluster: Cluster<string, unknown>, added: Items) => readonly Play[];
  readonly extensions: readonly ((cluster: Cluster<string, unknown>) => Items)[];
}

/** Declares the extension points of a playbook: `extensionPoints({ plays: ['before'] }).playbook<I>(name, build)`. */
export function extensionPoints<const Plays extends string, const Steps extends string = never>(
  points: PointNames<Plays, Steps>,
): ExtensionPoints<Plays, Steps>;
export function extensionPoints(points: PointNames): object {
  return {
    playbook: (name: string, build: Definition['build'], options: PlaybookOptions<string, unknown> = {}) =>
      createPlaybook({ ...options, name, points, build, extensions: [] }),
  };
}

function createPlaybook(definition: Definition): Playbook & { readonly extend: unknown } {
  const { points: _, scope: __, extensions, optional = [], ...book } = definition;
  return recordDefinition({
    ...book,
    optional,
    build(cluster: Cluster<string, unknown>) {
      recordUse();
      return buildPlays(definition, cluster);
    },
    extend: (extension: (typeof extensions)[number], options: Pick<Definition, 'optional' | 'description'> = {}) =>
      createPlaybook({
        ...definition,
        ...options,
        optional: [...optional, ...(options.optional ?? [])],
        extensions: [...extensions, extension],
      }),
  });
}

/** The additions see every host, even if the playbook itself has a scope. */
function buildPlays(definition: Definition, cluster: Cluster<string, unknown>): readonly Play[] {
  const added = collectAdditions(definition, cluster);
  const addedItems = new Set([...added.values()].flat());
  const { cluster: scoped, restrict } = applyScope(cluster, definition.scope);
  const plays = definition.build(scoped, Object.fromEntries(added));
  // The journal and the reports identify a play by its title.
  const duplicate = plays.find(
    (play) => addedItems.has(play) && plays.some((other) => other !== play && other.title === play.title),
  );
  if (duplicate !== undefined)
    throw badInput(`${definition.name} has two plays with the title '${duplicate.title}'`, { fix: 'rename your play' });
  return plays.map((play) =>
    addedItems.has(play)
      ? play
      : { ...play, steps: play.steps.map((step) => (addedItems.has(step) ? step : restrict(step))) },
  );
}

/** Checks what the compiler checks too, because a playbook may run without it. */
function collectAdditions(
  { name, points, extensions }: Definition,
  cluster: Cluster<string, unknown>,
): ReadonlyMap<string, readonly Item[]> {
  const names = [...points.plays, ...(points.steps ?? [])];
  const added = new Map(names.map((point): [string, Item[]] => [point, []]));
  for (const [point, items = []] of extensions.flatMap((extension) => Object.entries(extension(cluster)))) {
    const list = added.get(point);
    if (list === undefined) {
      const fix = didYouMean(point, names) ?? `use one of ${names.join(', ')}`;
      throw badInput(`${name} has no extension point '${point}'`, { fix });
    }
    const takesPlays = points.plays.includes(point);
    if (!Array.isArray(items) || !items.every((item: unknown) => hasField(item, takesPlays ? 'steps' : 'prepare'))) {
      const fix = takesPlays ? 'write [play(title, hosts, [role(vars)])]' : 'write [role(vars)], without a play';
      throw badInput(`${point} of ${name} takes a list of ${takesPlays ? 'plays' : 'roles with their vars'}`, { fix });
    }
    list.push(...items.map((item: Item) => withTag(item, point.replaceAll(/[A-Z]/g, '-$&').toLowerCase())));
  }
  return added;
}

const hasField = (item: unknown, field: string): boolean => isObject(item) && field in item;

const withTag = (item: Item, tag: string): Item =>
  'steps' in item
    ? { ...item, options: { ...item.options, tags: [...(item.options.tags ?? []), tag] } }
    : item.tagged(tag);
