// The object that owns all state of a run, so that several runs can share a process.

import { AsyncLocalStorage } from 'node:async_hooks';
import { memoizeWeakly } from './memoize.ts';
import type { Pins } from './pins.ts';

/** What is known about a project apart from its vars. */
export interface Project {
  /** The directory of the inventory file. */
  readonly folder: string;
  readonly pins: Pins;
  /** The schema of the vars that all hosts have. */
  readonly varsSchema: unknown;
}

/** The field `konverge` of a project's package.json. See docs/reference/faults.md. */
export interface ProjectSettings {
  /** The ids of the notes and faults that are not reported, each alone or as `HOST: ID`. */
  readonly accepted: readonly string[];
  readonly identity?: ProjectIdentity | undefined;
}

interface ProjectIdentity {
  /** Hosts record under this id what the project declares. */
  readonly id: string;
  /** Set if package.json has no id, so that this is the name of the package or the folder. */
  readonly isDerived: boolean;
  /** The project's root. */
  readonly folder: string;
}

export class Run {
  /** Set once the inventory is loaded. */
  project: Project | undefined;
  /** The name of the playbook, once it runs. */
  playbook: string | undefined;
  /** Set once a playbook starts. */
  settings: ProjectSettings | undefined;
  /** False with `--no-strict`, which goes on despite a fault, and fails its host at the end. */
  isStrict = true;
  hosts: readonly { readonly name: string; readonly timeoutMultiplier?: number }[] = [];
  /** The hosts that `--limit` selects. Undefined without it. */
  limit: ReadonlySet<string> | undefined;
  /** Receives what the CLI would print to stderr, in a run that a program has started. */
  onMessage: ((text: string) => void) | undefined;
  /** Aborted, with an Interrupted error, when the run is asked to stop. */
  readonly stop = new AbortController();
  /** The key of each `runState`. It is replaced when the plays end, because a run in stages executes them several times. */
  stage: object = {};
}

const storage = new AsyncLocalStorage<Run>();

/** The CLI's run. It exists before `main` is called, because importing a playbook can already produce notes. */
let processRun = new Run();

export const currentRun = (): Run => storage.getStore() ?? processRun;

/** Returns the names of the hosts that the run answers for. It has none before its plays start. */
export function listSelectedHosts(): readonly string[] {
  const { hosts, limit } = currentRun();
  return [...new Set(hosts.map(({ name }) => name))].filter((name) => limit?.has(name) ?? true);
}

/** False in a run that a program has started with `run()`, which must neither print nor prompt. */
export const ownsProcess = (): boolean => storage.getStore() === undefined;

/** Calls `work` in a new run. All that it starts, also asynchronously, belongs to that run. */
export const inNewRun = <T>(work: () => T): T => storage.run(new Run(), work);

export function resetProcessRun(): void {
  processRun = new Run();
}

/** Declares state that lasts for a whole run, with all of its stages. Returns its getter. */
export function wholeRunState<T>(create: () => T): () => T {
  const stateOf = memoizeWeakly<Run, T>(() => create());
  return () => stateOf(currentRun());
}

/** Declares state that lasts until the run's plays end, such as what a cluster looked like before them. Returns its getter. */
export function runState<T>(create: () => T): () => T {
  const stateOf = memoizeWeakly<object, T>(() => create());
  return () => stateOf(currentRun().stage);
}
