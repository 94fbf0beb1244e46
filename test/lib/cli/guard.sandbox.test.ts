import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { type Playbook, play, sh, tasks } from '../../../lib/index.ts';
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
