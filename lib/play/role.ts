import type { input as Input, output as Output, ZodType } from 'zod';
import type { Diagnostic } from '../core/errors.ts';
import type { Secret } from '../core/secret.ts';
import type { HostView } from '../inventory/types.ts';
import type { Ensurable, Outcomes, Probe } from '../resources/contract.ts';
import type { Facts, OsFamily } from '../resources/facts/facts.ts';

/** A role's access to one host. */
export interface HostHandle {
  readonly host: HostView;
  readonly facts: Facts;
  /**
   * Brings the resources to their desired state, in order. Takes one round trip if they are all up to date. Lists and
   * `condition && resource` are accepted.
   */
  readonly ensure: <const Rs extends readonly Ensurable[]>(...resources: Rs) => Promise<Outcomes<Rs>>;
  /** Runs a read-only probe in one round trip. Also works with `--check`. */
  readonly read: <State>(probe: Probe<State>) => Promise<State>;
}

/** The facts of one inventory host. */
export interface HostFacts extends Pick<HostView, 'name' | 'address'> {
  /** Undefined if the host is unreachable, rejects the login or is locked by another run. */
  readonly facts: Facts | undefined;
}

/** The environment in which a role runs. */
export interface Context extends HostHandle {
  /** True with `--check`: `ensure` changes nothing, and values that an apply would produce are undefined. */
  readonly check: boolean;
  /** All inventory hosts except leaving ones, in order, regardless of `--limit`. */
  readonly inventory: readonly HostView[];
  /** The names of the hosts that have failed or been unreachable in this run. */
  readonly failedHosts: ReadonlySet<string>;
  /** Returns a handle to another inventory host, and connects if necessary. @throws Unreachable */
  readonly on: (host: string) => Promise<HostHandle>;
  /** Returns the facts of these hosts, by default of every host in `inventory`. Connects to all of them. */
  readonly factsOfAll: (hosts?: readonly HostView[]) => Promise<readonly HostFacts[]>;
  /** Runs another role on this host, as part of this one: `await use(chrony({ servers }))`. */
  readonly use: (step: Step) => Promise<void>;
  /** Renders the role's `templates/NAME`. @throws on undefined, null, objects and secrets (use `secretTemplate`) */
  readonly template: (name: string, data: object) => string;
  /** Renders a template that may contain secrets. The result is itself a secret. */
  readonly secretTemplate: (name: string, data: object) => Secret<string>;
  /**
   * Shows one informational line under the host. With `summary`, the line is instead shown once at the end, if a run of
   * only this role, or of a playbook that has its name and starts with it, succeeds without changes.
   * A project can accept the note by its `id`, by default the role's name.
   */
  readonly note: (text: string, options?: { readonly summary?: boolean; readonly id?: string }) => void;
}

/** The context that a role's `run` receives. */
export type RoleContext = Context;

/** The context of a role that supports only the OS families `F`. */
export type FamilyContext<F extends OsFamily> = RoleContext & {
  readonly facts: { readonly os: { readonly family: F } };
};

/** Returns whether `--tags` and `--skip-tags` select a task that has these tags, beside those of its step. */
export type TaskSelector<Tag extends string = string> = (...tags: readonly Tag[]) => boolean;

/** What the context of a role with `taskTags` has in addition. */
type TagContext<Tag extends string> = [Tag] extends [never] ? unknown : { readonly isSelected: TaskSelector<Tag> };

export interface RoleDefinition<S extends ZodType, F extends OsFamily = OsFamily, Tag extends string = never> {
  /** In kebab-case. It is also the role's tag. */
  readonly name: string;
  /** `import.meta.dirname`, the directory that contains templates/. Needed only if the role has templates. */
  readonly dir?: string;
  readonly vars: S;
  /** The OS families that the role supports; it refuses other hosts. Default: all. */
  readonly families?: readonly F[];
  /** The tags of single tasks. Any of them selects the role, which must then ask `isSelected` before every task. */
  readonly taskTags?: readonly Tag[];
  /** Returns problems beyond the schema, which are reported before the first connection. */
  readonly refuse?: (vars: Output<S>, host: HostView, inventory: readonly HostView[]) => readonly Diagnostic[];
  /**
   * The body of the role. It runs SEVERAL TIMES per host: offline with assumed facts (also with `--validate`), to
   * prefetch probes, against cached probe results, and for real. It must have no side effects outside `ensure`:
   * put work on the controller in `locally`. An early pass may be abandoned at any `await`, without running `finally`.
   */
  readonly run: (context: FamilyContext<F> & TagContext<Tag>, vars: Output<S>) => Promise<unknown>;
}

/** A role with its vars bound, for use in a play. */
export interface Step<V = unknown> {
  readonly role: string;
  /** The role's directory, if it has templates. */
  readonly dir: string | undefined;
  readonly tags: readonly string[];
  /** Tags that select or skip only some tasks of the role. */
  readonly taskTags?: readonly string[];
  /** Set for an Ansible playbook, whose tags only Ansible knows. */
  readonly acceptsAnyTag?: boolean;
  /** Returns a copy with additional tags. `always` and `never` work as in Ansible. */
  tagged(...tags: readonly string[]): Step<V>;
  /**
   * Returns a copy that runs only on hosts that meet the condition: `chrony.for(…).when(({ vars }) => …)`. The
   * condition is evaluated before any connection, so `--list-tasks` reflects it. Vars are not computed for other hosts.
   */
  when<W extends V>(condition: (host: HostView<W>) => boolean): Step<W>;
  /** Whether the step applies to this host. */
  isFor(host: HostView<V>): boolean;
  /** Parses the vars for this host. @throws BadInput */
  prepare(host: HostView<V>, inventory: readonly HostView<V>[], isSelected?: TaskSelector): PreparedStep;
}

export interface PreparedStep {
  /** The parsed vars. Hosts with identical vars may share one prepared step. */
  readonly vars: unknown;
  run(context: Context): Promise<void>;
}

/**
 * A project can register the vars that all its hosts have: `declare module 'konverge' { interface Register { vars: … } }`.
 * They type the callback of `.for` when a chained call hides the play from the compiler.
 */
export interface Register {}

export type RegisteredVars = Register extends { readonly vars: infer V } ? V : unknown;

/** The same as chaining `.when` and `.tagged`, but typed by the play's hosts. */
export interface StepOptions<V> {
  readonly when?: (host: HostView<V>) => boolean;
  readonly tags?: readonly string[];
}

export interface Role<S extends ZodType> {
  (vars: Input<S>): Step;
  /** Creates a step whose vars depend on the host. */
  for<V = RegisteredVars>(select: (host: HostView<V>) => Input<S>, options?: StepOptions<V>): Step<V>;
  readonly role: string;
  readonly schema: S;
}

/** A role that is defined without vars. It is called without arguments. */
export interface RoleWithoutVars {
  (): Step;
  readonly role: string;
}
