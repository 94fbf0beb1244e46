// Jobs, timers, units and services in batches, with real systemd. crond and crontab are stubs.

import { expect, onTestFinished, test } from 'vitest';
import { runBatched } from '../../../../lib/connection/host-session.ts';
import type { Session } from '../../../../lib/connection/session.ts';
import { buildSequence } from '../../../../lib/connection/shell/sequence.ts';
import { interrupted } from '../../../../lib/core/errors.ts';
import { type AnyResource, cronJob, type Script, service, sh, timer, unit } from '../../../../lib/index.ts';
import { getFinalChecks } from '../../../../lib/resources/final-checks.ts';
import { sessionOn, shells } from '../../../support/resource-harness.ts';
import { ensure } from '../../engine/local-ensure.ts';
import { machine } from '../machine.ts';
import { withSystemd } from '../systemd.ts';

const names = ['a', 'b', 'c'];

const unitOf = (name: string, version = 1, command = '/bin/sleep 1000') =>
  unit(`${name}.service`, {
    content: `[Service]\nEnvironment=V=${version}\nExecStart=${command}\n[Install]\nWantedBy=multi-user.target\n`,
  });

function daemon(name: string, version = 1, command?: string): readonly AnyResource[] {
  const own = unitOf(name, version, command);
  return [own, service(name, { enabled: true, running: true, restartOn: [own] })];
}

const timerOf = (name: string, version = 1) =>
  timer(`${name}-job`, { onCalendar: '2099-01-02', run: sh`echo ${version}` });
const cronOf = (name: string, user = 'root') => cronJob(`${name}-job`, { schedule: '@daily', run: sh`true`, user });

const printState = sh`cd /etc; mkdir -p cron.d; grep -r '' cron.d/*-job systemd/system/?.service systemd/system/?-job.* 2>/dev/null | sort
ls systemd/system/*.wants 2>/dev/null || :
systemctl show -p Id,ActiveState,UnitFileState,NeedDaemonReload,Environment -- ${names.flatMap((name) => [name, `${name}-job.timer`])}`;

async function openHost() {
  onTestFinished(() => getFinalChecks().clear());
  const box = await withSystemd({ '/usr/lib/systemd/system/timers.target': '[Unit]\n' });
  const host = await machine('dash', box);
  await host.stub('crond', ':');
  await host.stub('systemctl', 'echo "$*" >>"$MEMORY/calls"; exec /usr/bin/systemctl "$@"');
  const single = sessionOn(shells[0] ?? 'dash', box.environment);

  const run: Session['run'] = async (scripts, options) => {
    if (options?.repeatable !== true) return single.run(scripts, options);
    return runBatched(scripts, (batch) => single.run(batch));
  };
  /** The controller is killed after `limit` steps of its first batch. */
  const inBatches = (limit?: number): Session => ({
    ...single,
    run,
    async runSequence(steps, probes) {
      const sequence = buildSequence(steps.slice(0, limit));
      const [result, ...probed] = await single.run([sequence.script, ...probes]);
      if (limit !== undefined || result === undefined) throw interrupted('killed');
      return { steps: sequence.split(result), probes: probed, probeError: undefined };
    },
  });

  async function observe(session: Session, resources: readonly AnyResource[]) {
    await host.sh(sh`: >"$MEMORY/calls"`);
    const before = single.trips;
    const log: readonly { readonly status?: string }[] = await ensure(session, resources, { reportOutput() {} });
    const reloads = Number(await host.sh(sh`grep -cE '^(daemon-reload|enable -- )' "$MEMORY/calls" || :`));
    return { log, state: await host.sh(printState), trips: single.trips - before, reloads };
  }
  return { host, single, inBatches, observe };
}

/** Runs the calls in batches on one host, and with single writes on another. */
async function compare(...calls: readonly (() => readonly AnyResource[])[]) {
  const [batched, plain] = await Promise.all([openHost(), openHost()]);
  const costs = [];
  for (const call of calls) {
    const [actual, expected] = await Promise.all([
      batched.observe(batched.inBatches(), call()),
      plain.observe(plain.single, call()),
    ]);
    expect([actual.log, actual.state]).toEqual([expected.log, expected.state]);
    const changes = actual.log.filter(({ status }) => status === 'changed').length;
    costs.push({ changes, trips: actual.trips, reloads: actual.reloads });
  }
  return costs;
}

test('new jobs, timers and services share their round trips and one reload', async () => {
  const all = () => names.flatMap((name) => [...daemon(name), timerOf(name)]);
  const jobs = () => names.map((name) => cronOf(name));
  expect(await compare(all, all, jobs, jobs)).toEqual([
    { changes: 9, trips: 3, reloads: 1 },
    { changes: 0, trips: 1, reloads: 0 },
    { changes: 3, trips: 2, reloads: 0 },
    { changes: 0, trips: 1, reloads: 0 },
  ]);
  expect([...getFinalChecks().values()].flatMap((checks) => [...checks.keys()])).toEqual(
    expect.arrayContaining(names.map((name) => `/var/lib/konverge/units/${name}.service`)),
  );
});

test('changed units share one reload, and their services are then restarted', async () => {
  const before = () => [...daemon('a'), ...daemon('b'), timerOf('c')];
  const units = () => [unitOf('a', 2), unitOf('b', 2), timerOf('c', 2)];
  const [, changed, restarted] = await compare(before, units, () => [...daemon('a', 2), ...daemon('b', 2)]);
  expect(changed).toEqual({ changes: 3, trips: 3, reloads: 1 });
  expect(restarted).toMatchObject({ changes: 2 });
});

test.each<[string, () => readonly AnyResource[]]>([
  ['a job without its user', () => [cronOf('a'), cronOf('b', 'none'), cronOf('c')]],
  ['a unit that cannot be loaded', () => [...daemon('a'), ...daemon('b', 1, 'a/b'), ...daemon('c')]],
  ['a service without a unit', () => [timerOf('a'), service('b', { running: true }), timerOf('c')]],
])('%s ends the batch with its own error', async (_, resources) => {
  const [cost] = await compare(resources);
  expect(cost?.changes).toBeGreaterThan(0);
});

test('a start includes what an earlier service has enabled with Also=', async () => {
  const run = '[Service]\nExecStart=/bin/sleep 1000\n[Install]\n';
  const before = () => [
    // The order keeps b loaded, so systemd does not read its links again.
    unit('a.service', { content: `[Unit]\nBefore=b.service\n${run}WantedBy=multi-user.target\nAlso=c.service\n` }),
    unitOf('b'),
    unit('c.service', { content: `${run}WantedBy=b.service\n` }),
    service('a', { running: true }),
  ];
  const [, cost] = await compare(before, () => [service('a', { enabled: true }), service('b', { running: true })]);
  expect(cost?.changes).toBe(2);
});

test('a service that crashes fails the host before its neighbor is written or started', async () => {
  const { observe, inBatches } = await openHost();
  const { log } = await observe(inBatches(), [...daemon('a', 1, '/bin/sh -c "sleep 0.1; exit 1"'), ...daemon('b')]);
  expect(log).toMatchObject([
    { id: 'a.service', status: 'changed' },
    { id: 'a', status: 'failed' },
    { code: 'CommandFailed', message: 'a exited right after starting', place: { resource: 'service a' } },
  ]);
});

/** Its service crashes once the batch has gone on to start the next one. */
function crashingBeforeOthers(restart: string): readonly AnyResource[] {
  const settings = (command: string) => ({ content: `[Service]\nRestartSec=1h\n${command}\n` });
  return [
    unit(
      'a.service',
      settings(`Restart=${restart}\nExecStart=/bin/sh -c 'until [ -e /run/b ]; do sleep 0.1; done; exit 1'`),
    ),
    unit('b.service', settings('ExecStartPre=/bin/touch /run/b\nExecStart=/bin/sleep 1000')),
    service('a', { running: true }),
    service('b', { running: true }),
  ];
}

test('a service that awaits its restart at the end of its batch is left to the final check', async () => {
  const { observe, inBatches } = await openHost();
  const { log } = await observe(inBatches(), crashingBeforeOthers('always'));
  expect(log).toMatchObject(Array.from({ length: 4 }, () => ({ status: 'changed' })));
  expect([...getFinalChecks().values()].flatMap((checks) => [...checks.keys()])).toContain(
    '/var/lib/konverge/units/a.service',
  );
});

test('a service that has failed by the end of its batch is reported as crashed', async () => {
  const { observe, inBatches } = await openHost();
  const { log } = await observe(inBatches(), crashingBeforeOthers('no'));
  expect(log.at(-1)).toMatchObject({ code: 'CommandFailed', message: 'a has crashed since its start' });
});

test('a unit with an invalid value gets its own warning', async () => {
  const { observe, inBatches } = await openHost();
  const invalid = unit('b.service', { content: '[Service]\nExecStart=/bin/true\nRestart=sometimes\n' });
  const lines: string[] = [];
  await ensure(inBatches(), [unitOf('a'), invalid, unitOf('c')], { reportOutput: (_, line) => void lines.push(line) });
  expect(lines).toEqual([expect.stringMatching(/^\/etc\/systemd\/system\/b.service:3: .*ignoring/)]);
  expect((await observe(inBatches(), [invalid])).log).toMatchObject([{ status: 'ok' }]);
});

test('after kills within its batches, a run converges and loses no restart', async () => {
  const { host, observe, inBatches } = await openHost();
  const created = () => [cronOf('a'), ...daemon('a'), ...daemon('b'), timerOf('c')];
  const pairs = [daemon('a', 2), daemon('b', 2)];
  const changed = () => [0, 1].flatMap((i) => pairs.flatMap((pair) => pair[i] ?? []));

  for (const [resources, limits] of [
    [created, [2, 5, 9]],
    [changed, [2]],
  ] as const) {
    for (const limit of limits)
      expect((await observe(inBatches(limit), resources())).log.at(-1)).toMatchObject({ message: 'killed' });
    await observe(inBatches(), resources());
    const { log } = await observe(inBatches(), resources());
    expect(log.flatMap(({ status }) => status ?? [])).toEqual(resources().map(() => 'ok'));
  }
  const printVersion = (name: string): Script =>
    sh`grep -ao 'V=[0-9]' "/proc/$(systemctl show --value -p MainPID ${name})/environ"`;
  expect(await host.sh(sh`${printVersion('a')}; ${printVersion('b')}`)).toBe('V=2\nV=2');
});

test('the probes of many jobs give the states of single ones, and start each program once', async () => {
  const { host, single, inBatches } = await openHost();
  await host.stub(
    'crontab',
    'echo crontab >>"$MEMORY/calls"; printf "#Ansible: b-job\\n@daily true\\n#Ansible: c-job2"',
  );
  await ensure(inBatches(), [timerOf('a'), timer('b-job', { every: 1000, run: sh`false` }), cronOf('a')]);
  await host.put('/etc/systemd/system/a-job.timer.d/x.conf', '[Timer]\nOnCalendar=\n');
  await host.sh(sh`systemctl start b-job.service || :; systemctl mask c-job.service; : >"$MEMORY/calls"`);

  const probes = names.flatMap((name) => [timerOf(name), cronOf(name), cronOf(name, 'none')]).map(({ probe }) => probe);
  const read = async (session: Session) => {
    const results = await session.run(
      probes.map(({ script }) => script),
      { repeatable: true },
    );
    return probes.map((probe, i) => probe.parse(results[i]?.stdout ?? Buffer.alloc(0)));
  };
  const states = await read(inBatches());
  expect(await host.sh(sh`cut -d ' ' -f 1 "$MEMORY/calls" | sort | xargs`)).toBe(
    'crontab crontab is-active is-failed show show',
  );
  expect(states).toEqual(await read(single));
  for (const finding of ['ActiveState=failed', 'x.conf', 'no-user', '"satisfied":false', '"masked":true'])
    expect(JSON.stringify(states)).toContain(finding);
});
