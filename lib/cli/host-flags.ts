import { badInput } from '../core/errors.ts';
import { commonFlags, type FlagSpecs, type ParsedArguments } from './arguments.ts';

const defaultForks = 50;

export const inventoryFlags = {
  inventory: {
    type: 'string',
    short: 'i',
    once: true,
    placeholder: 'FILE',
    example: '--inventory hosts.ts',
    about: 'inventory file or folder (default: hosts.ts)',
  },
  var: {
    type: 'string',
    short: 'e',
    multiple: true,
    placeholder: 'KEY=VALUE',
    example: '-e timezone=Europe/Berlin',
    about: "override a var; also '{ yaml }' or @file.yaml",
  },
} as const satisfies FlagSpecs;

export const selectionFlags = {
  limit: {
    type: 'string',
    short: 'l',
    once: true,
    placeholder: 'PATTERN',
    example: "--limit 'workers:!wn02'",
    about: "select hosts: 'workers:!wn02', 'cp*', 'workers[0]'",
  },
  ...inventoryFlags,
} as const satisfies FlagSpecs;

export const connectionFlags = {
  forks: {
    type: 'string',
    short: 'f',
    placeholder: 'N',
    example: '--forks 20',
    about: `number of hosts to run in parallel (default ${defaultForks})`,
  },
  'ask-pass': { type: 'boolean', short: 'k', about: 'prompt for the SSH password of hosts that have none' },
  'ask-become-pass': { type: 'boolean', short: 'K', about: 'prompt for the sudo or su password (Enter reuses -k)' },
} as const satisfies FlagSpecs;

export const eventsFlag = {
  type: 'boolean',
  about: 'print events as JSON lines (docs/reference/events.md)',
} as const;

/** The flags of every command that connects to hosts. */
export const hostFlags = {
  ...selectionFlags,
  ...connectionFlags,
  json: { type: 'boolean', about: 'print JSON' },
  ...commonFlags,
} as const satisfies FlagSpecs;

export interface HostFlags {
  readonly limit: string | undefined;
  readonly inventory: string | undefined;
  /** A program's inventory, in place of `inventory`. `file` is where its hosts.ts would be. */
  readonly given?: { readonly definition: unknown; readonly file: string };
  /** The unparsed `-e` values. */
  readonly vars: readonly string[];
  readonly forks: number;
  readonly askPass: boolean;
  readonly askBecomePass: boolean;
  readonly json: boolean;
  readonly verbose: boolean;
  readonly help: boolean;
}

/** Validates the shared flags and applies their defaults. @throws BadInput */
export function readHostFlags({
  values,
  positionals,
}: Pick<ParsedArguments<typeof hostFlags>, 'values' | 'positionals'>): HostFlags {
  const { limit, inventory, var: vars = [], json = false, verbose = false, help = false } = values;
  const { 'ask-pass': askPass = false, 'ask-become-pass': askBecomePass = false } = values;
  // A positional argument next to -k or -K is probably a password, so the error must not repeat it.
  if (positionals.length > 0 && (askPass || askBecomePass)) {
    throw badInput('passwords are not accepted on the command line, where other users can see them', {
      fix: 'use -k and -K without a value',
    });
  }
  return { limit, inventory, vars, forks: parseForks(values.forks), askPass, askBecomePass, json, verbose, help };
}

function parseForks(value: string | undefined): number {
  if (value === undefined) return defaultForks;
  const count = Number(value);
  if (Number.isInteger(count) && count > 0) return count;
  throw badInput(`--forks '${value}' is not a positive integer`, { fix: 'use, for example, --forks 20' });
}
