import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { type HostView, type Playbook, play, sh, tasks } from '../../../lib/index.ts';
import { getAtPath } from '../../../lib/internal.ts';
import { runInProcess } from '../../support/in-process.ts';
import { startThreeHosts, type ThreeHosts } from '../../support/three-hosts.ts';

let three: ThreeHosts;
beforeAll(async () => {
  three = await startThreeHosts();
});
beforeEach(() => three.reset());
afterAll(() => three.remove());

/** Runs a playbook whose guard refuses the hosts that answer `bad`. */
async function run(bad: string, ...args: readonly string[]) {
  const book: Playbook = {
    name: 'guarded',
    build: ({ all }) => [play('Report', all, [tasks('report', ({ note }) => Promise.resolve(note('ran')))])],
    stages: {
      find: () => (bad === 'none' ? Promise.resolve([]) : Promise.reject(new Error('a refused run looked for stages'))),
      declared: () => [],
      describe: () => '',
    },
    guard: {
      async check({ hosts, read }) {
        const probe = (name: string) => ({ script: sh`[ ${name} != ${bad} ] || printf bad`, parse: String });
        const answers = await Promise.all(hosts.map(({ name }) => read(name, probe(name))));
        return hosts.flatMap(({ name }, i) =>
          answers[i] === 'bad' ? { host: name, message: 'is bad', fix: 'fix it' } : [],
        );
      },
    },
  };
  return runInProcess(playbookCommand(book), { folder: three.folder, file: join(three.folder, 'three.ts'), args });
}

const hostsOf = (stdout: string, type: string): readonly string[] =>
  stdout
    .split('\n')
    .flatMap((line) => (line.includes(`"type":"${type}"`) ? JSON.parse(line).host : []))
    .toSorted((a, b) => a.localeCompare(b));

test.each([
  ['none', [], 0, [], ['h1', 'h2', 'h3']],
  ['none', ['--limit', 'h1'], 0, [], ['h1']],
  ['h2', [], 2, ['h2'], []],
  ['h2', ['--check'], 2, ['h2'], []],
  ['h2', ['--tags', 'report', '--limit', 'h1'], 2, ['h2'], []],
])('a problem on %s with %j exits with %i', async (bad, args, code, failed, ran) => {
  const result = await run(bad, '--json', ...args);
  expect([result.code, hostsOf(result.stdout, 'host-failed'), hostsOf(result.stdout, 'note')]).toEqual([
    code,
    failed,
    ran,
  ]);
});

test('the output names a refused host that --limit leaves out, and the fix', async () => {
  const { stdout, stderr } = await run('h3', '--plain', '--limit', 'h1');
  expect(stdout + stderr).toMatch(/h3[^]*is bad[^]*fix it/);
});

/** Runs a playbook with a step for the hosts whose var `mode` is `old`. Only h2 has that, and it is assumed to be `new`. */
async function runWithDefaults(...args: readonly string[]) {
  const modeProbe = (name: string) => ({ script: sh`[ ${name} = h2 ] && printf old || printf new`, parse: String });
  const isOld = ({ vars }: HostView): boolean => getAtPath(vars, ['mode']) === 'old';
  const report = tasks('report', ({ note }) => Promise.resolve(note('ran')));
  const checked: string[] = [];
  const book: Playbook = {
    name: 'guarded',
    build: ({ all }) => [play('Start', all, [tasks('start', () => Promise.resolve()), report.when(isOld)])],
    guard: {
      defaults: {
        assume: (hosts) => new Map(hosts.map(({ name }) => [name, [{ mode: 'new' }]])),
        async observe({ hosts, read }) {
          const modes = hosts.map(async ({ name }) => [name, [{ mode: await read(name, modeProbe(name)) }]] as const);
          return new Map(await Promise.all(modes));
        },
      },
      async check({ hosts, read }) {
        await Promise.all(hosts.map(({ name }) => read(name, modeProbe(name))));
        checked.push(...hosts.filter(isOld).map(({ name }) => name));
        return [];
      },
    },
  };
  const file = join(three.folder, 'three.ts');
  return { ...(await runInProcess(playbookCommand(book), { folder: three.folder, file, args })), checked };
}

test.each([
  [[], ['h2']],
  [['--check'], ['h2']],
  [['--limit', 'h2'], ['h2']],
  [['--limit', 'h1'], []],
])('with %j, the checks and the plays get the observed vars, and the run is complete', async (args, ran) => {
  const { code, stdout, stderr, checked } = await runWithDefaults('--json', ...args);
  expect({ code, ran: hostsOf(stdout, 'note'), checked }).toEqual({ code: 0, ran, checked: ['h2'] });
  expect(stderr).not.toContain('to resume');
});

test('a listing shows the steps of new hosts', async () => {
  const { stdout } = await runWithDefaults('--list-tasks');
  expect([stdout.includes('start'), stdout.includes('report')]).toEqual([true, false]);
});
