import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { fakeHosts, host, plannedContent, planRole, resourceTitles } from '../../../entries/testing.ts';
import { defineRole, file, locally, refused, type Step, tasks, z } from '../../../lib/index.ts';
import { tempDir } from '../../support/resource-harness.ts';

const web1 = { ...host('web1', '192.0.2.11', 'web'), vars: { port: 80 } };
const createHosts = () => fakeHosts({ hosts: [web1], answer: () => 'absent\n' });
const empty = (path: string) => file(path, { content: '' });

describe('use', () => {
  test("runs a role inside a role, with the inner role's templates, vars and condition", async () => {
    const dir = await tempDir();
    await mkdir(join(dir, 'templates'));
    await writeFile(join(dir, 'templates/motd.ejs'), 'Hello <%= name %>');
    const motd = defineRole({
      name: 'motd',
      dir,
      vars: z.strictObject({ name: z.string().default('world') }),
      run: async ({ ensure, template }, vars) => {
        await ensure(file('/etc/motd', { content: template('motd.ejs', vars) }));
      },
    });
    const base = defineRole({
      name: 'base',
      async run({ use }) {
        await use(motd({}));
        await use(motd({ name: 'never' }).when(() => false));
      },
    });
    expect(plannedContent(await planRole(base()), '/etc/motd')).toBe('Hello world');
    expect((await createHosts().run(base(), 'web1', { check: true })).said()).toEqual(['web1: file /etc/motd']);
    await expect(planRole(tasks('bad', ({ use }) => use(motd({ name: 1 as never }))))).rejects.toMatchObject({
      code: 'BadInput',
    });
  });

  test('refuses a cycle', async () => {
    const loop: Step = tasks('loop', ({ use }) => use(loop));
    await expect(planRole(loop)).rejects.toMatchObject({ code: 'BadInput' });
  });
});

describe('ensure', () => {
  test('accepts lists and conditions, and returns the outcomes in the same shape', async () => {
    let outcomes: unknown;
    const step = tasks('lists', async ({ ensure }) => {
      outcomes = await ensure(false, [empty('/a'), [undefined, empty('/b')]], [], empty('/c'));
    });
    expect(resourceTitles(await planRole(step))).toEqual(['file /a', 'file /b', 'file /c']);
    const outcome = { status: 'would-change' };
    expect(outcomes).toMatchObject([undefined, [outcome, [undefined, outcome]], [], outcome]);
  });

  test.each([tasks('step', async () => {}), Promise.resolve(), file, 'nginx'])(
    'refuses %o, which is not a resource',
    async (value) => {
      await expect(planRole(tasks('bad', ({ ensure }) => ensure(value as never)))).rejects.toMatchObject({
        code: 'BadInput',
      });
    },
  );
});

test("tasks receives the host's vars, and takes a condition and tags", async () => {
  const step = tasks<{ port: number }>('port', ({ ensure }, { port }) => ensure(empty(`/${port}`)), {
    when: ({ vars }) => vars.port === 80,
    tags: ['web'],
  }).tagged('more');
  expect(step.tags).toEqual(['port', 'web', 'more']);
  expect([step.isFor(web1), step.isFor({ ...web1, vars: { port: 1 } })]).toEqual([true, false]);
  expect(resourceTitles(await planRole(step as Step, { hosts: [web1] }))).toEqual(['file /80']);
});

describe('families', () => {
  const names: Record<string, string> = { debian: 'nginx' };
  const run = async ({ ensure, facts }: Parameters<Parameters<typeof tasks>[1]>[0]) => {
    await ensure(empty(`/${names[facts.os.family]?.toString() ?? (undefined as never as string).trim()}`));
  };

  test('a role is validated only for its families, and refuses other hosts', async () => {
    const step = defineRole({ name: 'web', families: ['debian'], run })();
    expect((await createHosts().run(step, 'web1')).said()).toEqual(['web1: file /nginx']);
    await expect(planRole(step, { family: 'rhel' })).rejects.toMatchObject({ code: 'Refused' });
  });

  test('an error with the assumed facts of one family names that family and the option', async () => {
    await expect(createHosts().run(defineRole({ name: 'web', run })(), 'web1')).rejects.toMatchObject({
      code: 'BadInput',
      message: expect.stringContaining('OS family rhel'),
      details: { fix: expect.stringContaining("families: ['debian']") },
    });
  });
});

describe('locally', () => {
  test('runs once and returns its result, and is only listed under --check', async () => {
    let calls = 0;
    const step = tasks('deploy', async ({ ensure, note }) => {
      const [, { out }] = await ensure(
        empty('/a'),
        locally('announce', () => ++calls),
      );
      note(`result ${out}`);
    });
    expect((await createHosts().run(step, 'web1', { check: true })).said()).toContain('web1: locally announce');
    expect(calls).toBe(0);
    expect((await createHosts().run(step, 'web1')).notes).toEqual(['result 1']);
  });

  test.each([
    [new Error('503'), 'CommandFailed'],
    [refused('no'), 'Refused'],
  ])('fails the host if the function throws %o', async (error, code) => {
    const step = tasks('deploy', ({ ensure }) => ensure(locally('announce', () => Promise.reject(error))));
    await expect(createHosts().run(step, 'web1')).rejects.toMatchObject({ code });
  });

  test('refuses a promise, whose work has started already', () => {
    expect(() => locally('announce', Promise.resolve() as never)).toThrow(
      expect.objectContaining({ code: 'BadInput' }),
    );
  });
});
