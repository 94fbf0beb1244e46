import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { warn } from '../../../lib/core/warning.ts';
import {
  command,
  defineRole,
  type HostDeclarations,
  pkg,
  pkgAbsent,
  play,
  playbook,
  type Resource,
  type Step,
  sh,
  tasks,
  z,
} from '../../../lib/index.ts';
import type { RunProgress } from '../../../lib/resources/contract.ts';
import { localProject } from '../../support/local-project.ts';
import { tempDir } from '../../support/resource-harness.ts';

const probe = { script: sh`:`, parse: () => true };
const stub = (id: string): Resource<boolean> => ({ kind: 'stub', id, probe, diff: () => [], apply: async () => {} });

const isExcused = (declared?: HostDeclarations) => declared?.has('stub excuse') === true;
const ignored = { id: 'setting-ignored', message: 'the daemon ignores the setting', isIntended: isExcused };
const overridden = { ...stub('setting'), probe: { ...probe, faults: () => [ignored] } };

const asking = tasks('asking', ({ ensure }) => ensure(overridden));
const excusing = tasks('excusing', async ({ ensure, read }) => ensure((await read(probe)) && stub('excuse')));
const failed = { code: 2, failures: [{ error: { id: ignored.id } }] };

async function createProject(hosts = ['web1']) {
  const folder = await tempDir();
  const cli = localProject(folder, hosts);

  async function run(steps: readonly Step[], ...args: readonly string[]) {
    resetProcessRun();
    const book = playbook('site', ({ all }) => steps.map((step) => play(step.role, all, [step])));
    const { code, stdout } = await cli(book, '--json', ...args);
    const events = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    return { code, events, failures: events.filter(({ type }) => type === 'host-failed') };
  }
  return { run, marker: join(folder, 'marker') };
}

test.each(['--tags asking', '--skip-tags excusing', '--start-at asking', '--check --tags asking'])(
  'with %s, a skipped role excuses a fault',
  async (args) => {
    const { run } = await createProject();
    expect(await run([excusing, asking], ...args.split(' '))).toMatchObject({ code: 0 });
  },
);

test('with --resume, a completed role excuses a fault', async () => {
  const { run, marker } = await createProject();
  const failing = command('flaky', { unless: sh`test -e ${marker}`, run: sh`false` });
  const steps = [excusing, tasks('flaky', ({ ensure }) => ensure(failing)), asking];
  expect((await run(steps)).code).toBe(2);
  writeFileSync(marker, '');
  expect(await run(steps, '--resume')).toMatchObject({ code: 0 });
});

test('a skipped task of a selected role excuses a fault', async () => {
  const { run } = await createProject();
  const both = defineRole({
    name: 'both',
    taskTags: ['ask', 'excuse'],
    run: ({ ensure, isSelected }) => ensure(isSelected('ask') && overridden, isSelected('excuse') && stub('excuse')),
  });
  expect(await run([both()], '--tags', 'ask')).toMatchObject({ code: 0 });
});

test('with on, a role of a host outside of --limit excuses a fault there', async () => {
  const { run } = await createProject(['web1', 'web2']);
  const delegating = tasks('delegating', async ({ on }) => (await on('web2')).ensure(overridden));
  const steps = [excusing.when(({ name }) => name === 'web2'), delegating];
  expect(await run(steps, '--limit', 'web1')).toMatchObject({ code: 0 });
});

test('a fault still fails if a complete run would not excuse it on that host', async () => {
  const { run } = await createProject(['web1', 'web2']);
  const steps = [excusing.tagged('never'), excusing.when(({ name }) => name === 'web2'), asking];
  expect(await run(steps, '--tags', 'asking')).toMatchObject({
    code: 2,
    failures: [{ host: 'web1', error: { id: ignored.id } }],
  });
});

test('a change that a skipped role rules out is not made', async () => {
  const { run, marker } = await createProject();
  const removal: Resource<boolean> = {
    ...stub('removal'),
    diff: (_state, { declared }: RunProgress) => (isExcused(declared) || existsSync(marker) ? [] : [{ path: 'key' }]),
    apply: async () => writeFileSync(marker, ''),
  };
  const removing = tasks('removing', ({ ensure }) => ensure(removal));

  expect([(await run([excusing, removing], '--tags', 'removing')).code, existsSync(marker)]).toEqual([0, false]);
  expect([(await run([asking, removing], '--tags', 'removing')).code, existsSync(marker)]).toEqual([0, true]);
});

test('a transaction learns the packages of skipped roles, except those that the run declares as absent', async () => {
  const { run } = await createProject();
  let declared: unknown;
  const transaction: Resource<boolean> = {
    ...stub('transaction'),
    diff: () => [{ path: 'rival' }],
    async apply(host) {
      declared = await host.declaredPackages?.();
      throw new Error('ends the run before its real package resource');
    },
  };
  const steps = [
    tasks('base', ({ ensure }) => ensure(pkg(['wall', 'old']))),
    tasks('app', ({ ensure }) => ensure(transaction)),
    tasks('uninstall', ({ ensure }) => ensure(pkgAbsent('old'))).tagged('never'),
  ];

  await run(steps, '--tags', 'app,uninstall');
  expect(declared).toMatchObject([
    { name: 'old', isAbsent: true, role: 'uninstall' },
    { name: 'wall', isAbsent: false, role: 'base' },
  ]);
});

test('--resume counts the packages of a completed role as its own, like the run that it continues', async () => {
  const { run } = await createProject();
  const declared: unknown[] = [];
  const transaction: Resource<boolean> = {
    ...stub('transaction'),
    diff: () => [{ path: 'rival' }],
    async apply(host) {
      const packages = (await host.declaredPackages?.()) ?? [];
      declared.push(packages.map(({ role, name, isAbsent }) => `${role} ${name} ${isAbsent}`).toSorted());
      throw new Error('leaves a run to resume');
    },
  };
  const steps = [
    tasks('base', ({ ensure }) => ensure({ ...stub('pkg'), manages: pkg('wall').manages })),
    tasks('app', ({ ensure }) => ensure(transaction)),
    tasks('uninstall', ({ ensure }) => ensure({ ...stub('pkgAbsent'), manages: pkgAbsent('wall').manages })),
  ];

  await run(steps);
  const { events } = await run(steps, '--resume');
  expect(JSON.stringify(events)).toContain('1 role already completed');
  const both = ['base wall false', 'uninstall wall true'];
  expect(declared).toEqual([both, both]);
});

test('skipped roles change and report nothing, even if they are broken', async () => {
  const { run, marker } = await createProject();
  const fail = () => {
    throw new Error('broken');
  };
  const strict = defineRole({ name: 'skipped-vars', vars: z.number().min(1), run: async () => {} });
  const broken = [
    strict(0),
    tasks('skipped-condition', async () => {}).when(fail),
    tasks('skipped-body', fail),
    tasks('skipped-read', ({ read }) => read({ script: sh`exit 1`, parse: fail })),
    tasks('skipped-on', ({ on }) => on('web1')),
    tasks('skipped-fault', async ({ ensure, note }) => {
      note('skipped-note');
      warn('skipped-project-note', 'pipe-unchecked');
      const touch = command('skipped-command', { unless: sh`test -e ${marker}`, run: sh`touch ${marker}` });
      await ensure({ ...touch, faults: [{ id: 'skipped-fault', message: 'wrong' }] });
    }),
  ];

  const { code, events } = await run([...broken, excusing, asking], '--tags', 'asking');
  expect([code, existsSync(marker)]).toEqual([0, false]);
  expect(JSON.stringify(events)).not.toContain('skipped-');
  expect(await run([...broken, asking], '--tags', 'asking')).toMatchObject(failed);
});

test('a skipped role is previewed once, and only for a question that the run cannot answer', async () => {
  const { run } = await createProject();
  let passes = 0;
  const counting = tasks('counting', async () => void (passes += 1));
  const countPasses = async (steps: readonly Step[]) => {
    passes = 0;
    await run([counting, ...steps], '--skip-tags', 'counting');
    return passes;
  };
  const curious = tasks('curious', ({ ensure }) =>
    ensure({
      ...stub('curious'),
      diff: (_state, { declared }: RunProgress) => (isExcused(declared) ? [{ path: 'key' }] : []),
    }),
  );

  expect(await countPasses([excusing])).toBe(0);
  expect(await countPasses([asking, excusing])).toBe(0);
  expect(await countPasses([curious, asking])).toBe(1);
});
