import { z } from 'zod';
import { badInput } from '../core/errors.ts';
import type { HostView } from '../inventory/types.ts';
import type { Playbook } from '../play/play.ts';
import type { FlagSpec, FlagSpecs, FlagValues } from './arguments.ts';

/** What somebody must have meant. */
export interface Confirmation {
  /** the name that is typed: of the cluster, of a host */
  readonly name: string;
  /** what happens then, as a sentence without its full stop: “wn02 leaves the cluster, and all that is on it is deleted” */
  readonly what: string;
}

/** A playbook whose program has flags of its own, or that asks before it destroys. Made by `withFlags`. */
export interface PlaybookWithFlags<G extends string = string, V = unknown> {
  readonly specs: FlagSpecs;
  readonly description?: string;
  /** @throws BadInput for a value that is missing or wrong */
  book(typed: FlagValues): Playbook<G, V>;
  consent?(hosts: readonly HostView<V>[], typed: FlagValues, leaving: readonly HostView<V>[]): Confirmation;
}

interface Parts<S extends z.ZodObject, G extends string, V> {
  /** shown by `--help`, as for `playbook()`; it belongs here because `book` needs the flags */
  readonly description?: string;
  /** a flag each: text, or `z.boolean()`; `.describe()` is its line in --help, `.meta({ examples: ['…'] })` what a mistake is told */
  readonly flags: S;
  readonly book: (given: z.output<S>) => Playbook<G, V>;
  /**
   * What must be typed, or given by `--yes NAME`, before anything is contacted. `hosts`: those that were selected; `leaving`:
   * those that are marked so in the inventory.
   */
  readonly consent?: (
    hosts: readonly HostView<V>[],
    given: z.output<S>,
    leaving: readonly HostView<V>[],
  ) => Confirmation;
}

const yes: FlagSpec = { type: 'string', once: true, example: '--yes NAME', about: 'what you are asked to type' };

/** `await main(import.meta, withFlags({ flags: z.strictObject({ from: z.string() }), book: ({ from }) => … }))` */
export function withFlags<S extends z.ZodObject, G extends string, V>(parts: Parts<S, G, V>): PlaybookWithFlags<G, V> {
  const { flags, book, consent, description } = parts;
  const given = (typed: FlagValues): z.output<S> => parseCustomFlags(flags, typed);
  return {
    specs: { ...toFlagSpecs(flags), ...(consent === undefined ? {} : { yes }) },
    ...(description === undefined ? {} : { description }),
    book: (typed) => book(given(typed)),
    ...(consent === undefined ? {} : { consent: (hosts, typed, leaving) => consent(hosts, given(typed), leaving) }),
  };
}

/** What `parseArguments` needs to know of them. */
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

/** The flags among those that were typed. @throws BadInput for a value that is missing or wrong */
export function parseCustomFlags<S extends z.ZodObject>(flags: S, typed: FlagValues): z.output<S> {
  const specs = toFlagSpecs(flags);
  const own = Object.fromEntries(Object.entries(typed).filter(([name]) => Object.hasOwn(specs, name)));
  const found = flags.safeParse(own);
  if (found.success) return found.data;
  const [issue] = found.error.issues;
  const name = String(issue?.path[0]);
  const spec = specs[name];
  throw badInput(own[name] === undefined ? `--${name} is needed` : `--${name}: ${issue?.message}`, {
    fix: spec?.type === 'string' ? `type for example ${spec.example}` : 'see --help',
  });
}

/** Their part of a help text. */
export const ownLines = (specs: FlagSpecs): string =>
  Object.entries(specs)
    .map(([name, spec]) => {
      const flag = spec.type === 'string' ? `--${name} ${name === 'yes' ? 'NAME' : name.toUpperCase()}` : `--${name}`;
      return `      ${flag.padEnd(18)} ${spec.about ?? ''}\n`;
    })
    .join('');
