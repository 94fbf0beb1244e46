import { parseArgs } from 'node:util';
import { badInput } from '../core/errors.ts';
import { getOwn } from '../core/objects.ts';
import { closest } from '../core/suggest.ts';

/** A `parseArgs` option, extended with help text and validation rules. */
export type FlagSpec = BooleanFlag | StringFlag;

interface BooleanFlag {
  readonly type: 'boolean';
  readonly short?: string;
  /** The description in `--help`. */
  readonly about?: string;
}

interface StringFlag extends Omit<BooleanFlag, 'type'> {
  readonly type: 'string';
  /** The value's name in `--help`. Defaults to the flag's name in upper case. */
  readonly placeholder?: string;
  /** Collects the values of a repeated flag. */
  readonly multiple?: boolean;
  /** Rejects a repeated flag, which would otherwise silently replace the first value. */
  readonly once?: boolean;
  /** A valid use of the flag, shown in error messages. */
  readonly example: string;
}

export type FlagSpecs = Readonly<Record<string, FlagSpec>>;

/** Parsed flag values by name. */
export type FlagValues = Readonly<Record<string, unknown>>;

export type ParsedArguments<S extends FlagSpecs> = ReturnType<
  typeof parseArgs<{ options: S; allowPositionals: true; strict: true }>
>;

export const commonFlags = {
  verbose: { type: 'boolean', short: 'v', about: 'print stack traces' },
  help: { type: 'boolean', short: 'h', about: 'print this help' },
} as const satisfies FlagSpecs;

interface OptionToken {
  readonly name: string;
  /** The flag as written: `-l` or `--limit`. */
  readonly rawName: string;
  readonly value?: string | undefined;
  /** True for `--limit=x` and `-lx`. */
  readonly inlineValue?: boolean | undefined;
}

/** Parses a command line. @throws BadInput that names the flag and shows its correct use */
export function parseArguments<const S extends FlagSpecs>(args: readonly string[], specs: S): ParsedArguments<S> {
  const config = { args: [...args], options: specs, allowPositionals: true } as const;
  const { tokens } = parseArgs({ ...config, strict: false, tokens: true });
  const seen = new Set<string>();
  for (const token of tokens) {
    if (token.kind !== 'option') continue;
    const spec = getOwn<FlagSpec>(specs, token.name);
    if (spec === undefined) throw unknownFlagError(token, specs);
    validateValue(token, spec);
    if (seen.has(token.name) && spec.type === 'string' && spec.once === true) {
      throw badInput(`${token.rawName} cannot be repeated`, { fix: `use ${token.rawName} once` });
    }
    seen.add(token.name);
  }
  return parseArgs({ ...config, strict: true });
}

/** Returns the only positional argument. @throws BadInput if there is none (`missingMessage`) or more than one */
export function singleArgument(positionals: readonly string[], missingMessage: string, fix: string): string {
  const [argument, ...extra] = positionals;
  if (argument === undefined) throw badInput(missingMessage, { fix });
  refuseArguments(extra, fix);
  return argument;
}

/** @throws BadInput if there are any positional arguments */
export function refuseArguments(positionals: readonly string[], fix: string): void {
  if (positionals.length > 0) throw badInput(`unexpected argument '${positionals.join(' ')}'`, { fix });
}

function validateValue({ name, rawName, value, inlineValue = false }: OptionToken, spec: FlagSpec): void {
  if (spec.type === 'boolean') {
    // The error omits the value, which after --ask-pass is a password.
    if (value !== undefined) throw badInput(`${rawName} takes no value`, { fix: `use ${rawName} without a value` });
    return;
  }
  const fix = `use, for example, ${spec.example}`;
  if (value === undefined) throw badInput(`${rawName} needs a value`, { fix });
  if (value.trim() === '') {
    throw badInput(`${rawName} is empty; is a shell variable unset?`, { fix: `${fix}, or omit the flag` });
  }
  if (!inlineValue && value.startsWith('-')) {
    throw badInput(`${rawName} needs a value, but '${value}' looks like a flag`, {
      fix: `${fix}; for a value that starts with a dash, use --${name}=${value}`,
    });
  }
}

function unknownFlagError({ name, rawName }: OptionToken, specs: FlagSpecs): Error {
  const suggestion = rawName.startsWith('--') ? closest(name, Object.keys(specs)) : undefined;
  const dryRunHint = /^(?:dry-?run|noop|what-?if)$/.test(name) && 'check' in specs ? 'use --check' : undefined;
  return badInput(`unknown option '${rawName}'`, {
    fix:
      dryRunHint ??
      getOwn(ansibleHints, name) ??
      (suggestion === undefined ? 'see --help' : `did you mean --${suggestion}?`),
  });
}

const becomeHint =
  'omit it: konverge always becomes root; configure this in hosts.ts with become: { method, password }';
const userHint = "set ssh: { user: '…' } in hosts.ts, or use ~/.ssh/config";

/** The equivalents of ansible-playbook flags that konverge does not have. */
const ansibleHints: Readonly<Record<string, string>> = {
  b: becomeHint,
  become: becomeHint,
  'extra-vars': 'use -e key=value or --var key=value',
  'list-hosts': 'run npx konverge site --list-hosts with the same --limit',
  'private-key': "set ssh: { identity: '…' } in hosts.ts, or use ~/.ssh/config",
  'start-at-task': 'use --start-at ROLE',
  'syntax-check': 'use --validate, which checks vars, roles and templates without contacting any host',
  u: userHint,
  user: userHint,
};
