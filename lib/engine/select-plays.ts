import type { HostView } from '../inventory/types.ts';
import type { Play } from '../play/play.ts';
import { withoutRecording } from '../play/recording.ts';
import type { Step, TaskSelector } from '../play/role.ts';
import { matchesTags } from '../select/tags.ts';

export interface Selection {
  readonly tags: readonly string[];
  readonly skipTags: readonly string[];
  /** Undefined selects every host. */
  readonly hosts: ReadonlySet<string> | undefined;
}

/** Restricts each play to the selected hosts and steps, and drops plays that become empty. */
export function selectPlays<V>(plays: readonly Play<V>[], { tags, skipTags, hosts }: Selection): readonly Play<V>[] {
  const selected = plays.map((play) => ({
    ...play,
    hosts: play.hosts.filter((host) => hosts?.has(host.name) ?? true),
    steps: selectSteps(play, { tags, skipTags }),
  }));
  return dropEmptyPlays(selected);
}

/** A step that has `taskTags` or is tagged `never` is returned as a copy. */
export const selectSteps = <V>(play: Play<V>, { tags, skipTags }: Omit<Selection, 'hosts'>): Play<V>['steps'] =>
  play.steps
    .filter((step) => {
      const own = [...(play.options.tags ?? []), ...step.tags];
      const taskTags = step.acceptsAnyTag === true && !own.includes('never') ? tags : (step.taskTags ?? []);
      const tasks = [own, ...taskTags.map((tag) => [...own, tag])];
      return tasks.some((task) => matchesTags(task, tags, skipTags));
    })
    .map((step) => withTaskSelector(step, play.options.tags ?? [], { tags, skipTags }))
    .map((step) => unrecordedIfNever(step, play.options.tags ?? []));

/** A complete run leaves such a step out, and would report its resources as no longer declared. */
const unrecordedIfNever = <V>(step: Step<V>, playTags: readonly string[]): Step<V> =>
  matchesTags([...playTags, ...step.tags], [], [])
    ? step
    : { ...step, prepare: withoutRecording<V>((...args) => step.prepare(...args)) };

function withTaskSelector<V>(step: Step<V>, playTags: readonly string[], flags: Omit<Selection, 'hosts'>): Step<V> {
  if (step.taskTags === undefined) return step;
  const isSelected: TaskSelector = (...own) => {
    // The first tag of a step is its name, which does not select a task that is tagged `never`.
    const stepTags = own.includes('never') ? step.tags.slice(1) : step.tags;
    return matchesTags([...playTags, ...stepTags, ...own], flags.tags, flags.skipTags);
  };
  return { ...step, prepare: (host, inventory) => step.prepare(host, inventory, isSelected) };
}

/** Drops steps that apply to no host, hosts without steps, and plays that become empty. */
export function dropEmptyPlays<V>(plays: readonly Play<V>[]): readonly Play<V>[] {
  return plays.flatMap((play) => {
    const hosts = play.hosts.filter((host) => stepsFor(play, host).length > 0);
    const steps = play.steps.filter((step) => hosts.some((host) => step.isFor(host)));
    return hosts.length === 0 ? [] : [{ ...play, hosts, steps }];
  });
}

export const stepsFor = <V>({ steps }: Play<V>, host: HostView<V>): Play<V>['steps'] =>
  steps.filter((step) => step.isFor(host));
