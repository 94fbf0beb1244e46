// The inputs of Jinja that plain data cannot express. Importing this file does not load the evaluator.

/**
 * Returns a var, or undefined if it is not set. A var is plain data that may also contain secrets, bigints, Maps (for
 * keys that are numbers or look like them), the classes below, and a `LookUp` for a dict that is read on demand, such
 * as the vars of another host. A plain string is never evaluated.
 */
export type LookUp = (name: string) => unknown;

/** What a `LookUp` returns for one of Ansible's own names if it is certain that Ansible would not define it. */
export const notSet = Symbol('not set');

/** A dict that is read on demand, and whose keys can be listed. */
export class LazyDict {
  readonly get: LookUp;
  readonly keys: () => readonly string[];

  constructor(get: LookUp, keys: () => readonly string[]) {
    this.get = get;
    this.keys = keys;
  }
}

export interface LookupFile {
  readonly path: string;
  readonly text: string;
  /** Whether it was encrypted. */
  readonly isSecret: boolean;
}

/** What the lookups `file` and `template` read. */
export interface LookupFiles {
  /** The directory of Ansible's playbooks. */
  readonly base: string;
  /** Searches `first`, `folder` in `base`, and `base`. @throws BadInput if the file exists but cannot be read */
  readonly find: (name: string, folder: 'files' | 'templates', first?: string) => LookupFile | undefined;
  /** Returns `ansible_managed`. */
  readonly managed: () => string;
}

export const hasJinja = (text: string): boolean => /\{[{%#]/.test(text);

/** A string of a var that is evaluated when the var is read. */
export class JinjaText {
  readonly text: string;
  /** Where it was written, as `file:line`. */
  readonly place: string;
  readonly files: LookupFiles | undefined;

  constructor(text: string, place: string, files?: LookupFiles) {
    this.text = text;
    this.place = place;
    this.files = files;
  }
}

/** A number that prints as `1.0` and not as `1`. */
export class Float {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}
