import { z } from 'zod';
import { badInput } from '../core/errors.ts';
import type { HostView } from '../inventory/types.ts';
import type { Playbook } from '../play/play.ts';
import { recordDefinition } from '../play/unused-playbooks.ts';
import type { FlagSpec, FlagSpecs, FlagValues } from './arguments.ts';

/** The confirmation that a destructive playbook requires. */
export interface Confirmation {
  /** The cluster or host name that the user must type. */
  readonly name: string;
  /** The consequence, as a sentence without a full stop: "this removes wn02 from the cluster". */
  readonly what: string;
}

/** A playbook with custom flags or a confirmation prompt. Created by `withFlags`. */
export interface PlaybookWithFlags<G extends string = string, V = unknown> {
  readonly specs: FlagSpecs;
  readonly description?: string;
  /** Builds the playbook. @throws BadInput for a missing or invalid value */
  book(values: FlagValues): Playbook<G, V>;
  consent?(hosts: readonly HostView<V>[], values: FlagValues, leaving: readonly HostView<V>[]): Confirmation;
}

export type AnyPlaybook<G extends string, V> = Playbook<G, V> | PlaybookWithFlags<G, V>;

export const asPlaybookWithFlags = <G extends string, V>(source: AnyPlaybook<G, V>): PlaybookWithFlags<G, V> =>
  'specs' in source ? source : { specs: source.stages === undefined ? {} : { yes }, book: () => source };

export interface WithFlagsOptions<S extends z.ZodObject, G extends string, V> {
  /** Shown by `--help`. It is set here because the playbook cannot be built without the flags. */
  readonly description?: string;
  /**
   * One property per flag. `z.boolean()` makes a switch; any other type takes a value.
   * `.describe()` sets the help text, and `.meta({ examples: ['…'] })` the example in error messages.
   */
  readonly flags: S;
  readonly book: (options: z.output<S>) => Playbook<G, V>;
  /**
   * Returns the confirmation that the user must type, or pass as `--yes NAME`, before any host is contacted.
   * `hosts` are the selected hosts, and `leaving` those with `state: 'leaving'`.
   */
  readonly consent?: (
    hosts: readonly HostView<V>[],
    options: z.output<S>,
    leaving: readonly HostView<V>[],
  ) => Confirmation;
}

const yes: FlagSpec = {
  type: 'string',
  once: true,
  placeholder: 'NAME',
  example: '--yes NAME',
  about: 'confirm without a prompt; NAME is the host or cluster name',
};

/**
 * Adds custom flags or a confirmation prompt to a playbook.
 * @example
 * ```ts
 * const pin = withFlags({
 *   flags: z.strictObject({ release: z.string() }),
 *   book: ({ release }) => {
 *     const link = tasks('link', ({ ensure }) => ensure(symlink('/srv/shop/current', `releases/${release}`)));
 *     return playbook('pin', ({ all }) => [play('Select a release', all, [link])]);
 *   },
 * });
 * await main(import.meta, pin);
 * ```
 */
export function withFlags<S extends z.ZodObject, G extends string, V>(
  definition: WithFlagsOptions<S, G, V>,
): PlaybookWithFlags<G, V> {
  const { flags, book, consent, description } = definition;
  const parse = (values: FlagValues): z.output<S> => parseCustomFlags(flags, values);
  return recordDefinition<PlaybookWithFlags<G, V>>({
    specs: { ...toFlagSpecs(flags), ...(consent === undefined ? {} : { yes }) },
    ...(description === undefined ? {} : { description }),
    book: (values) => book(parse(values)),
    ...(consent === undefined ? {} : { consent: (hosts, values, leaving) => consent(hosts, parse(values), leaving) }),
  });
}

/** Converts a zod schema to flag specs. */
export function toFlagSpecs(flags: z.ZodObject): FlagSpecs {
  const { properties = {} } = z.toJSONSchema(flags, { io: 'input', unrepresentable: 'any' });
  return Object.fromEntries(
    Object.entries(properties).map(([name, property]): [string, FlagSpec] => {
      const { type, description = '', examples = [] } = property === true || property === false ? {} : property;
      if (type === 'boolean') return [name, { type, about: description }];
      const [example = name.toUpperCase()] = examples;
      return [name, { type: 'string', once: true, example: `--${name} ${String(example)}`, about: description }];
    }),
  );
}

/** Picks and validates the values of the custom flags. @throws BadInput for a missing or invalid value */
export function parseCustomFlags<S extends z.ZodObject>(flags: S, values: FlagValues): z.output<S> {
  const specs = toFlagSpecs(flags);
  const custom = Object.fromEntries(Object.entries(values).filter(([name]) => Object.hasOwn(specs, name)));
  const result = flags.safeParse(custom);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  const name = String(issue?.path[0]);
  const spec = specs[name];
  throw badInput(custom[name] === undefined ? `--${name} is required` : `--${name}: ${issue?.message}`, {
    fix: spec?.type === 'string' ? `use, for example, ${spec.example}` : 'see --help',
  });
}
