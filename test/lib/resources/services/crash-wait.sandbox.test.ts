// When the check for a crash runs, and what it costs. systemctl and sleep are stubs.

import { expect, test } from 'vitest';
import { resetProcessRun } from '../../../../lib/core/run.ts';
import { command, file, play, playbook, type Resource, service, sh, tasks, timer } from '../../../../lib/index.ts';
import { setFinalCheck } from '../../../../lib/resources/final-checks.ts';
import { localProject } from '../../../support/local-project.ts';
import { tempDir } from '../../../support/resource-harness.ts';
import { sandboxHost } from '../../../support/sandbox-host.ts';

test('a host waits once for all its starts, and not for a reload or after stayUpSeconds', async () => {
  const { box, run, log, shell } = await sandboxHost();
  await box.stub('sleep', 'echo "$1" >>"$MEMORY/sleeps"');
  await shell(sh`systemctl restart`);

  async function countWaits(content: string, toOptions: (config: ReturnType<typeof file>) => object) {
    await shell(sh`: >"$MEMORY/sleeps"`);
    const deploy = (name: string) => {
      const config = file(`/etc/${name}.conf`, { content });
      return [config, service(name, toOptions(config))];
    };
    await run(({ ensure }) => ensure(deploy('a'), deploy('b')));
    return (await log('sleeps')).split('\n').filter((seconds) => Number(seconds) > 1).length;
  }

  expect(await countWaits('1', (config) => ({ restartOn: [config] }))).toBe(1);
  expect(await countWaits('2', (config) => ({ reloadOn: [config] }))).toBe(0);
  expect(await countWaits('3', (config) => ({ restartOn: [config], stayUpSeconds: 1 }))).toBe(0);
});

test.each([
  [true, ['web1']],
  [false, ['web1', 'web2']],
])('with endsBatch: %s, a fault of the first serial batch lets the change reach %j', async (endsBatch, reached) => {
  resetProcessRun();
  const folder = await tempDir();
  const changed: string[] = [];
  const judge = () => [{ id: 'crashed', message: 'it has crashed' }];
  const step = tasks('start', ({ ensure, host }) => {
    const marker = `${folder}/${host.name}`;
    const start = command('start', { unless: sh`[ -e ${marker} ]`, run: sh`touch ${marker}` });
    const apply: typeof start.apply = (writer, ...rest) => {
      changed.push(writer.host);
      setFinalCheck(writer.host, 'app', { script: sh`:`, judge, endsBatch });
      return start.apply(writer, ...rest);
    };
    return ensure({ ...start, apply });
  });

  const book = playbook('site', ({ all }) => [play('Test', all, [step], { serial: 1 })]);
  const { code } = await localProject(folder, ['web1', 'web2'])(book);
  expect([code, changed]).toEqual([2, reached]);
});

test('a failed job gives 5 with --check --exit-code, and fails no run', async () => {
  const { probe } = timer('job', { every: 60, run: sh`true` });
  // The states of its parts: the checks, the two unit files and the timer.
  const running = { load: 'loaded', active: 'active', sub: 'waiting', file: 'enabled', modified: new Map() };
  const failed = [[], { load: 'loaded' }, { load: 'loaded' }, { ...running, findings: ['ActiveState=failed'] }];
  const job: Resource<readonly unknown[]> = {
    kind: 'stub',
    id: 'job',
    probe: { ...probe, script: sh`:`, parse: () => failed },
    diff: () => [],
    apply: async () => undefined,
  };

  const book = playbook('site', ({ all }) => [play('Test', all, [tasks('job', ({ ensure }) => ensure(job))])]);
  const cli = localProject(await tempDir(), ['web1']);
  for (const [code, ...args] of [[5, '--check', '--exit-code'], [0, '--check'], [0]] as const) {
    resetProcessRun();
    expect(await cli(book, ...args)).toMatchObject({ code, stdout: expect.stringContaining('timer job failed') });
  }
});
