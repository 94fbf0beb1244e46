import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { z } from 'zod';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { defineRole, type HostView, type Playbook, play, refused, sh } from '../../../lib/index.ts';
import { runInProcess } from '../../support/in-process.ts';
import { startThreeHosts, type ThreeHosts } from '../../support/three-hosts.ts';

type Vars = { readonly text: string };

let three: ThreeHosts;
beforeAll(async () => {
  three = await startThreeHosts();
});
beforeEach(() => three.reset());
afterAll(() => three.remove());

const echo = (text: string) => ({ script: sh`printf %s ${text}`, parse: String, assumed: '' });

const report = defineRole({
  name: 'report',
  vars: z.object({ text: z.string().regex(/^\w+$/) }),
  async run({ read, note }, { text }) {
    if ((await read(echo(text))) === 'failing') throw refused('the stage failed', { fix: 'none' });
    note(text);
  },
});

/** Runs a playbook that needs these stages, and returns the text of each run that succeeded. */
async function run(texts: readonly string[], ...args: readonly string[]) {
  let interrupted: string | undefined;
  let skippedHosts: readonly string[] | undefined;
  const book: Playbook<string, Vars> = {
    name: 'staged',
    build: ({ all }) => [
      play('Report', { ...all, hosts: all.hosts.slice(0, 1) }, [report.for(({ vars }: HostView<Vars>) => vars)]),
    ],
    stages: {
      async find(context) {
        ({ interrupted, skippedHosts } = context);
        const names = await Promise.all(texts.map((text) => context.read('h1', echo(text))));
        return names.map((name) => ({
          name,
          vars: { text: name },
          ...(name === 'far' && { consent: { name: 'shop', what: 'this goes far' } }),
        }));
      },
      canSkip: ({ name }) => name === 'h3',
      declared: () => [],
      describe: ([host]) => `text ${host?.vars.text}`,
    },
  };
  const where = { folder: three.folder, file: join(three.folder, 'three.ts') };
  const output = await runInProcess(playbookCommand(book), { ...where, args: ['--json', '-e', 'text=last', ...args] });
  const ran = [...output.stdout.matchAll(/"role":"report","text":"(\w+)"/g)].map(([, text]) => text);
  return { ...output, ran, interrupted, skippedHosts };
}

test.each([
  [[], [], 0, ['last']],
  [['one', 'two'], [], 0, ['one', 'two', 'last']],
  [['one', 'two'], ['--check'], 0, ['one']],
  [['one'], ['--check', '--exit-code'], 5, ['one']],
  [['one'], ['--limit', 'h1'], 0, ['last']],
  [['one'], ['--tags', 'report'], 0, ['last']],
])('stages %j with %j exit with %i after the runs %j', async (texts, args, code, ran) => {
  expect(await run(texts, ...args)).toMatchObject({ code, ran });
});

test('the stages run with a --limit that leaves out only hosts that they can skip', async () => {
  expect(await run(['one'], '--limit', '!h3')).toMatchObject({ code: 0, ran: ['one', 'last'], skippedHosts: ['h3'] });
});

test.each([
  [[], 3, []],
  [['--yes', 'other'], 3, []],
  [['--yes', 'shop'], 0, ['one', 'far', 'last']],
  [['--check'], 0, ['one']],
])('a stage that needs consent, with %j, exits with %i after the runs %j', async (args, code, ran) => {
  const result = await run(['one', 'far'], ...args);
  expect(result).toMatchObject({ code, ran });
  expect(result.stderr.includes('to confirm, use --yes shop')).toBe(code === 3);
});

test('a dry run lists every step', async () => {
  expect((await run(['one', 'two'], '--check')).stderr).toMatch(/1 of 3: text one\n.*text two\n.*text last\n/);
});

test('the later steps are drift in the reports too, although the first one has no changes', async () => {
  const junit = join(three.folder, 'drift.xml');
  const { code, stdout } = await run(['one'], '--check', '--exit-code', '--junit', junit);
  expect(code).toBe(5);
  expect(readFileSync(junit, 'utf8')).toMatch(/<testsuite name="project".*\n.*<failure type="Drift" .*text last/);
  expect(stdout).toContain('"exitCode":5');
});

test('invalid vars of a later stage stop the command before the first one', async () => {
  const result = await run(['one', 'not valid']);
  expect(result).toMatchObject({ code: 3, ran: [], stderr: expect.stringContaining('step to not valid') });
});

test('a failed stage stops the command, and the next command learns its name and can resume', async () => {
  expect(await run(['one', 'failing', 'two'])).toMatchObject({ code: 2, ran: ['one'], interrupted: undefined });
  expect(await run(['two'], '--resume')).toMatchObject({ code: 0, ran: ['two', 'last'], interrupted: 'failing' });
  expect(await run([])).toMatchObject({ code: 0, interrupted: undefined });
});
