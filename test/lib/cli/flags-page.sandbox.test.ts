import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bundleCommand, bundleFlags, bundleHelp } from '../../../commands/bundle/command.ts';
import { execCommand, execFlags, execHelp } from '../../../commands/exec/command.ts';
import { factsCommand, factsHelp } from '../../../commands/facts/command.ts';
import { lockCommand, lockFlags, lockHelp } from '../../../commands/lock/command.ts';
import { runSecrets } from '../../../commands/secrets/run.ts';
import { bundleSources } from '../../../entries/cluster.ts';
import type { FlagSpecs } from '../../../lib/cli/arguments.ts';
import { playbookFlags } from '../../../lib/cli/flags.ts';
import { formatPlaybookHelp } from '../../../lib/cli/help.ts';
import { hostFlags } from '../../../lib/cli/host-flags.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { type Command, print } from '../../../lib/cli/program.ts';
import { mirrorPlaybook } from '../../../playbooks/mirror.ts';
import { site } from '../../../playbooks/site.ts';
import { root } from '../../architecture/imports.ts';
import { textOf } from '../../docs/markdown.ts';
import { type CommandOutput, runInProcess } from '../../support/in-process.ts';
import { type RejectingServer, startRejectingServer } from '../../support/rejecting-server.ts';
import { flagCases } from './flag-cases.ts';

// Compares docs/reference/cli.md with the parsers, and runs an example and a mistake for every flag.

const page = textOf('docs/reference/cli.md');

const readSection = (heading: string): string => page.split(`\n## ${heading}`)[1]?.split('\n## ')[0] ?? '';

/** Returns the first column of a section's table, without the placeholders for values. */
const readRows = (text: string): readonly string[] =>
  [...text.matchAll(/^\| (`.*?`) +\|/gm)].map(([, names = '']) => names.replace(/( [A-Z][A-Z=,…1]*)?`$/, ''));

/** Returns the flags in a section's table, and the common flags that its text says it accepts. */
function documentedFlags(section: string): readonly string[] {
  const text = readSection(section);
  const prose = text.replaceAll('\n', ' ');
  const named: readonly string[] = /Of the common flags, it accepts [^.]*/.exec(prose)?.[0].match(/--[a-z-]+/g) ?? [];
  const common = readRows(readSection('Common flags')).filter(
    (row) => prose.includes('accepts the common flags') || named.some((flag) => row.endsWith(flag)),
  );
  return [...common, ...readRows(text)];
}

/** Splits a command line as a shell would. */
const splitArguments = (commandLine: string): readonly string[] =>
  (commandLine.match(/(?:'[^']*'|[^\s'])+/g) ?? []).map((word) => word.replaceAll("'", ''));

const secretsCommand: Command = async (args) =>
  print(
    await runSecrets(args, {
      root,
      env: {},
      program: 'npx konverge secrets',
      log: () => undefined,
      ask: undefined,
      input: () => Promise.reject(new Error('unexpected read from stdin')),
    }),
  );

interface Program {
  readonly section: string;
  readonly file: string;
  readonly command: Command;
  readonly flags: FlagSpecs;
  readonly help: string;
}
const bundleOptions = { playbooks: [mirrorPlaybook, site], sources: bundleSources };
const programs: readonly Program[] = [
  {
    section: 'site',
    file: 'site.ts',
    command: playbookCommand(site),
    flags: playbookFlags,
    help: formatPlaybookHelp('site'),
  },
  { section: 'exec', file: 'exec.ts', command: execCommand(), flags: execFlags, help: execHelp },
  { section: 'bundle', file: 'bundle.ts', command: bundleCommand(bundleOptions), flags: bundleFlags, help: bundleHelp },
  { section: 'lock', file: 'lock.ts', command: lockCommand({ playbooks: [] }), flags: lockFlags, help: lockHelp },
  { section: 'facts', file: 'facts.ts', command: factsCommand(), flags: hostFlags, help: factsHelp },
];
const all = programs.flatMap((program) => (flagCases[program.section] ?? []).map((row) => ({ ...row, ...program })));

let server: RejectingServer;
let folder: string;
beforeAll(async () => {
  server = await startRejectingServer();
  folder = server.createProject({});
});
afterAll(() => server.close());

/** Runs a command in the test project, and adds `-i hosts.ts` unless the command line names an inventory. */
const run = ({ command, file }: Pick<Program, 'command' | 'file'>, commandLine: string): Promise<CommandOutput> => {
  const words = splitArguments(commandLine);
  const inventory = words.some((word) => /^(-i|--inventory)$/.test(word)) ? [] : ['-i', 'hosts.ts'];
  return runInProcess(command, { folder, file: join(root, 'playbooks', file), args: [...inventory, ...words] });
};

describe.each(programs)('$section', ({ section, flags, help }) => {
  it('the documented flags match the parser, and the help lists them all', () => {
    const names = Object.entries(flags).map(([name, { short }]) => `${short ? `\`-${short}\`, ` : ''}\`--${name}`);
    expect(documentedFlags(section).toSorted()).toEqual(names.toSorted());
    for (const name of Object.keys(flags)) expect(help).toMatch(new RegExp(`--${name}\\b`));
  });

  it('every flag has a case', () => {
    expect(flagCases[section]?.map(({ flag }) => flag).toSorted()).toEqual(Object.keys(flags).toSorted());
  });
});

it.each(all)('$section $mistake is rejected with its hint', async ({ mistake, hint, ...program }) => {
  const before = server.connections();
  const { code, stdout, stderr } = await run(program, mistake);
  expect(stderr).toContain(hint);
  expect(stderr).toContain('fix:');
  expect(stderr).not.toContain('hunter2');
  expect({ code, connections: server.connections() - before }).toEqual({ code: 3, connections: 0 });
  const hasEvents = program.section === 'site' && mistake.includes('--json');
  expect(stdout).toMatch(hasEvents ? /^\{.*"type":"run-end".*"error".*\}\n$/ : /^$/);
});

it.each([
  ['--limit=', '--limit is empty', "--limit 'workers:!wn02', or omit the flag"],
  ['--limit -wn01', "'-wn01' looks like a flag", '--limit=-wn01'],
  ['--limit @nowhere', "cannot read 'nowhere'", 'fix:'],
  ['--limit wn01 --limit wn02', '--limit cannot be repeated', '--limit once'],
  ['--tags ,', "--tags ',' contains no tag", '--tags chrony,haproxy'],
  ['--inventory group_vars', 'group_vars', 'fix:'],
  ['-e @group_vars', '-e @group_vars cannot be read', '-e @vars.yaml'],
  ['--check --out .', '--out . cannot be written: it is a directory', '--check --out plan.json'],
  ['--check --out nowhere/plan.json', '--out nowhere/plan.json cannot be written', '--check --out plan.json'],
  ['--plan group_vars', '--plan group_vars cannot be read', '--check --out FILE'],
  ['--plan hosts.ts', '--plan hosts.ts is not valid JSON', '--check --out FILE'],
  ['--log .', "cannot write '.'", 'existing directory'],
  ['--report .', "cannot write '.'", 'existing directory'],
  ['--extra-vars a=b', "unknown option '--extra-vars'", '-e key=value'],
  ['-u admin', "unknown option '-u'", 'hosts.ts'],
  ['chrony', "unexpected argument 'chrony'", '--tags chrony,haproxy'],
])('site.ts %s reports the problem and a fix', async (commandLine, problem, hint) => {
  const before = server.connections();
  const { code, stdout, stderr } = await run({ command: playbookCommand(site), file: 'site.ts' }, commandLine);
  expect(stderr).toContain(problem);
  expect(stderr).toContain(hint);
  expect({ code, stdout, connections: server.connections() - before }).toEqual({ code: 3, stdout: '', connections: 0 });
});

it.each(all.filter(({ example }) => example !== undefined))(
  '$section $example is accepted',
  async ({ example = '', ...program }) => {
    const { code, stderr } = await run(program, example);
    // Exit code 4 is expected, because the test server rejects every connection.
    expect({ code, stderr }).toEqual({
      code: expect.toBeOneOf([0, 4]),
      stderr: expect.not.stringContaining('BadInput'),
    });
  },
);

it.each(flagCases['secrets'] ?? [])('secrets.ts $mistake is rejected with its hint', async ({ mistake, hint }) => {
  const { code, stdout, stderr } = await runInProcess(secretsCommand, {
    folder,
    file: '',
    args: splitArguments(mistake),
  });
  expect(stderr).toContain(hint);
  expect({ code, stdout }).toEqual({ code: 3, stdout: '' });
});
