import { badInput } from '../core/errors.ts';
import { commonFlags, type FlagSpecs, type FlagValues, parseArguments, refuseArguments } from './arguments.ts';
import { connectionFlags, eventsFlag, type HostFlags, readHostFlags, selectionFlags } from './host-flags.ts';

/** The parsed command line of a playbook. `playbookFlagGroups` describes each flag. */
export interface Flags extends HostFlags {
  readonly check: boolean;
  readonly diff: boolean;
  readonly exitCode: boolean;
  readonly tags: readonly string[];
  readonly skipTags: readonly string[];
  readonly startAt: string | undefined;
  readonly resume: boolean;
  readonly step: boolean;
  /** Overrides the project's setting. */
  readonly isStrict: boolean;
  readonly out: string | undefined;
  readonly plan: string | undefined;
  readonly showVars: string | undefined;
  readonly validate: boolean;
  readonly list: 'tasks' | 'hosts' | 'tags' | undefined;
  readonly plain: boolean;
  readonly profile: boolean;
  readonly junit: string | undefined;
  readonly report: string | undefined;
  readonly log: string | undefined;
  /** The values of the flags that the playbook declares with `withFlags`. */
  readonly custom: FlagValues;
}

const fileFlag = { type: 'string', placeholder: 'FILE' } as const;
const tagsFlag = { type: 'string', multiple: true, placeholder: 'A,B' } as const;
const singleFlag = { type: 'string', once: true } as const;

/** The flags of every playbook, by `--help` section. */
export const playbookFlagGroups = {
  Selection: {
    tags: {
      ...tagsFlag,
      short: 't',
      example: '--tags chrony,haproxy',
      about: 'run only roles with these tags or names',
    },
    'skip-tags': { ...tagsFlag, example: '--skip-tags preflight,verify', about: 'skip roles with these tags or names' },
    'start-at': {
      ...singleFlag,
      placeholder: 'ROLE',
      example: '--start-at kube-packages',
      about: 'skip the roles before this one',
    },
    ...selectionFlags,
  },
  Mode: {
    check: { type: 'boolean', short: 'C', about: 'dry run: report changes without making them' },
    out: {
      ...fileFlag,
      once: true,
      example: '--check --out plan.json',
      about: 'with --check: save the changes as a plan',
    },
    'exit-code': { type: 'boolean', about: 'with --check: exit with 5 if there are changes' },
    plan: {
      ...fileFlag,
      once: true,
      example: '--plan plan.json',
      about: 'apply a saved plan; fails if a host has drifted',
    },
    resume: { type: 'boolean', about: 'continue the last interrupted run' },
    step: { type: 'boolean', about: 'prompt before each role' },
    strict: { type: 'boolean', about: 'stop at a fault (the default)' },
    'no-strict': { type: 'boolean', about: 'go on despite faults, and fail at the end' },
  },
  'Inspection (contacts no host)': {
    validate: { type: 'boolean', about: 'check types, vars, roles and templates for every host' },
    'list-tasks': { type: 'boolean', about: 'list the selected plays and roles' },
    'list-hosts': { type: 'boolean', about: 'list the selected hosts' },
    'list-tags': { type: 'boolean', about: 'list the tags of the selected roles' },
    'show-vars': {
      ...singleFlag,
      placeholder: 'HOST',
      example: '--show-vars k8s-mn01',
      about: "print a host's SSH settings and vars, with sources",
    },
  },
  Connection: connectionFlags,
  Output: {
    diff: { type: 'boolean', short: 'D', about: 'show file changes as unified diffs' },
    plain: { type: 'boolean', about: 'print plain lines, even on a terminal' },
    json: eventsFlag,
    profile: { type: 'boolean', about: 'print the slowest resources and round-trip counts' },
    report: { ...fileFlag, example: '--report run.html', about: 'write an HTML report' },
    junit: { ...fileFlag, example: '--junit run.xml', about: 'write a JUnit XML report' },
    log: { ...fileFlag, example: '--log run.jsonl', about: 'append all events to a file (docs/reference/events.md)' },
    verbose: { ...commonFlags.verbose, about: 'also print unchanged resources and stack traces' },
    help: { ...commonFlags.help, about: 'print this help (examples: docs/reference/cli.md)' },
  },
} as const satisfies Readonly<Record<string, FlagSpecs>>;

export const playbookFlags = {
  ...playbookFlagGroups.Selection,
  ...playbookFlagGroups.Mode,
  ...playbookFlagGroups['Inspection (contacts no host)'],
  ...playbookFlagGroups.Connection,
  ...playbookFlagGroups.Output,
} as const;

/** Parses a playbook's command line. @throws BadInput that names the flag and shows its correct use */
export function parseFlags(args: readonly string[], customFlags: FlagSpecs = {}): Flags {
  const { values, positionals } = parseArguments(args, { ...playbookFlags, ...customFlags });
  const shared = readHostFlags({ values, positionals });
  refuseArguments(positionals, 'separate list items with commas: --tags chrony,haproxy');
  const lists = (['tasks', 'hosts', 'tags'] as const).filter((kind) => values[`list-${kind}`] === true);
  if (lists.length > 1) throw badInput('the --list-… flags cannot be combined', { fix: `use only --list-${lists[0]}` });
  // A playbook's own flag of the same name keeps its meaning.
  const isSet = (name: 'strict' | 'no-strict'): boolean => values[name] === true && !Object.hasOwn(customFlags, name);
  const flags: Flags = {
    ...shared,
    check: values.check ?? false,
    diff: values.diff ?? false,
    exitCode: values['exit-code'] ?? false,
    tags: parseTags('--tags', values.tags),
    skipTags: parseTags('--skip-tags', values['skip-tags']),
    startAt: values['start-at'],
    resume: values.resume ?? false,
    step: values.step ?? false,
    isStrict: parseStrictness(isSet('strict'), isSet('no-strict')),
    out: values.out,
    plan: values.plan,
    showVars: values['show-vars'],
    validate: values.validate ?? false,
    list: lists[0],
    plain: values.plain ?? false,
    profile: values.profile ?? false,
    junit: values.junit,
    report: values.report,
    log: values.log,
    custom: Object.fromEntries(Object.entries(values).filter(([name]) => Object.hasOwn(customFlags, name))),
  };
  refuseConflictingModes(flags);
  refuseConflictingOutput(flags);
  return flags;
}

/** @throws BadInput for an empty list, because `--tags ,` would select everything */
function parseTags(flag: string, values: readonly string[] | undefined): readonly string[] {
  if (values === undefined) return [];
  const tags = values
    .flatMap((value) => value.split(','))
    .map((tag) => tag.trim())
    .filter((tag) => tag !== '');
  if (tags.length > 0) return tags;
  throw badInput(`${flag} '${values.join(' ')}' contains no tag`, { fix: `use, for example, ${flag} chrony,haproxy` });
}

function parseStrictness(strict: boolean, lenient: boolean): boolean {
  if (strict && lenient) throw badInput('--strict cannot be combined with --no-strict', { fix: 'use one of them' });
  return !lenient;
}

function refuseConflictingModes(flags: Flags): void {
  const { check, out, exitCode, plan, resume } = flags;
  if (!check && out !== undefined) throw badInput('--out requires --check', { fix: `use --check --out ${out}` });
  if (!check && exitCode) throw badInput('--exit-code requires --check', { fix: 'use --check --exit-code' });
  const modes = (['check', 'resume', 'step'] as const).filter((name) => flags[name]).map((name) => `--${name}`);
  if (plan !== undefined && modes.length > 0) {
    const fix = `use only --plan ${plan}${check ? `, or save a plan with --check --out ${plan}` : ''}`;
    throw badInput(`--plan cannot be combined with ${modes.join(' and ')}`, { fix });
  }
  if (resume && check) {
    throw badInput('--resume cannot be combined with --check', { fix: 'use either --resume or --check' });
  }
}

function refuseConflictingOutput({ json, plain, step }: Flags): void {
  if (json && plain) throw badInput('--json cannot be combined with --plain', { fix: 'use either --json or --plain' });
  if (step && (json || !process.stdin.isTTY)) {
    throw badInput(json ? '--step cannot be combined with --json' : '--step requires a terminal', {
      fix: 'run it in a terminal, without --json',
    });
  }
}
