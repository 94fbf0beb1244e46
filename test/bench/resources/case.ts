// What a case of the benchmark is. The playbook imports the cases, so they import no code of konverge.
import type * as certificates from '../../../entries/certificates.ts';
import type * as konverge from '../../../entries/konverge.ts';
import type * as mysql from '../../../entries/mysql.ts';
import type * as postgres from '../../../entries/postgres.ts';
import type { Software } from './software.ts';

/** The exports of the revision that is measured. */
export type Library = typeof konverge & typeof postgres & typeof mysql & typeof certificates;

/** Item 7 has the name `bench7` and the path `/srv/bench/bench7`. */
export interface Item {
  readonly i: number;
  readonly name: string;
  readonly path: string;
}

export interface Input {
  readonly items: readonly Item[];
  /** The output of the case's `setup`. */
  readonly printed: string;
}

export type Body = (k: Library, context: konverge.RoleContext, input: Input) => Promise<unknown>;

interface Sized {
  /** The number of items in the large input. The small one has a tenth. A text says why there is only one item. */
  readonly size: number | string;
  /** Returns files for the project, by path. */
  readonly files?: (items: readonly Item[]) => Readonly<Record<string, string>>;
}

export interface ResourceCase extends Sized {
  readonly needs?: readonly Software[];
  /** A script for the host. It runs in `folder`, and `$count` is the number of items. */
  readonly setup?: string;
  /** Runs after `setup`, and is not measured. */
  readonly before?: Body;
  readonly run: Body;
  /** Default: only in the first run. */
  readonly changes?: 'never' | 'always';
  /** A script like `setup`, which does the work of the first run without any check. */
  readonly bare?: string;
}

export interface CommandCase extends Sized {
  /** A script that runs in a new project. */
  readonly command: string;
  /** What the project has one of for each item. */
  readonly grows?: 'hosts' | 'roles' | 'secrets';
}

export type Case = ResourceCase | CommandCase;

/** A name is that of an export or a command, with an optional `: variant`. A text says why it is not measured. */
export type Cases = Readonly<Record<string, Case | string>>;

export const folder = '/srv/bench';

export const subjectOf = (name: string): string => name.replace(/:.*/, '');

export const listItems = (count: number): readonly Item[] =>
  Array.from({ length: count }, (_, n) => ({ i: n + 1, name: `bench${n + 1}`, path: `${folder}/bench${n + 1}` }));

/** One `ensure` with the resources for the whole input. */
export const whole =
  (declare: (k: Library, input: Input) => konverge.Ensurable): Body =>
  (k, { ensure }, input) =>
    ensure(declare(k, input));

/** One `ensure` with the resources of each item. */
export const each = (declare: (k: Library, item: Item, printed: string) => konverge.Ensurable): Body =>
  whole((k, { items, printed }) => items.map((item) => declare(k, item, printed)));

/** Reads a probe for each item, all at once. */
export const readEach =
  (probe: (k: Library, item: Item) => konverge.Probe<unknown>): Body =>
  (k, { read }, { items }) =>
    Promise.all(items.map((item) => read(probe(k, item))));

/** Repeats a script for each item, with its `$i` and `$name`. */
export const loop = (script: string): string => `for i in $(seq "$count"); do name=bench$i\n${script}\ndone`;
