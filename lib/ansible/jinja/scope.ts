import { hasJinja } from './data.ts';
import { unsupported } from './errors.ts';
import { type Argument, dictOf, frozen, isTuple, itemsOf, type Value } from './values.ts';

/** Runs statements, and appends what they print. */
export type Body = (scope: Scope, output: Value[]) => void;

export type Names = (name: string) => Argument;

/** What all scopes of one evaluation share. */
export interface Environment {
  /** Returns a function such as `range`. */
  readonly global: Names;
  /** Returns the template for `include` or `import`, or undefined if it does not exist. */
  readonly load: (name: string) => Body | undefined;
  /** Whether the output is the value of a var or lookup, and not a file. */
  readonly isVar: boolean;
  /** The results of `stringFilters` that no later operation has produced again. */
  readonly keptStrings: Set<string>;
}

interface Inheritance {
  /** The blocks of each template so far, the most derived one first. */
  readonly blocks: ReadonlyMap<string, Body>[];
  /** What the running template extends, and how many parts it had printed by then. */
  parent: { readonly body: Body; readonly printed: number; readonly place: () => string } | undefined;
}

/** The names of a template, or of one loop iteration or macro call. */
export class Scope {
  readonly environment: Environment;
  readonly names = new Map<string, Value>();
  /** The top-level scope, which a template shares with those that it extends. */
  readonly root: Scope;
  readonly inheritance: Inheritance;
  readonly #outer: Scope | Names;
  /** The outer names that were read, and whether only nested scopes read them. */
  readonly #reads = new Map<string, boolean>();

  constructor(environment: Environment, outer: Scope | Names) {
    this.environment = environment;
    this.#outer = outer;
    this.root = outer instanceof Scope ? outer.root : this;
    this.inheritance = outer instanceof Scope ? outer.inheritance : { blocks: [], parent: undefined };
  }

  get(name: string, nested = false): Argument {
    if (this.names.has(name)) return this.names.get(name);
    const value = this.#outer instanceof Scope ? this.#outer.get(name, true) : this.#outer(name);
    if (value !== undefined && this.#reads.get(name) !== false) this.#reads.set(name, nested);
    return value;
  }

  set(name: string, value: Value): void {
    // Jinja may have treated the name as undefined in that loop or macro.
    if (this.#reads.get(name)) unsupported(`setting ${name} after only a loop or macro has read its outer value`);
    this.names.set(name, value);
  }

  child(): Scope {
    return new Scope(this.environment, this);
  }

  /** Returns the names as an included or imported template sees them: later assignments have no effect. */
  snapshot(): Names {
    const names = new Map(this.names);
    const outer = this.#outer instanceof Scope ? this.#outer.snapshot() : this.#outer;
    return (name) => (names.has(name) ? asVar(names.get(name) ?? null) : outer(name));
  }
}

/** Ansible passes names to another template as vars, which it copies and evaluates again. */
function asVar(value: Value): Value {
  if (typeof value === 'string' && hasJinja(value)) unsupported('passing text with Jinja tags to another template');
  if (value instanceof Map) return frozen(dictOf([...value].map(([key, item]) => [key, asVar(item)])));
  return Array.isArray(value) || isTuple(value) ? frozen(itemsOf(value).map(asVar)) : value;
}
