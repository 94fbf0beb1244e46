import { expect, test, vi } from 'vitest';
import { connectionLost } from '../../../../lib/core/errors.ts';
import {
  type Ensurable,
  file,
  line,
  loginCheck,
  service,
  sh,
  symlink,
  tasks,
  unit,
  waitFor,
  withRollback,
} from '../../../../lib/index.ts';
import type { Script } from '../../../../lib/script/sh.ts';
import { fixture } from '../../../compat/formats/fixtures.ts';
import { runLocalPlay } from '../../../support/local-play.ts';
import { runOn } from '../../../support/resource-harness.ts';
import type { Sandbox } from '../../../support/sandbox.ts';
import { withSystemd } from '../systemd.ts';

// Runs real systemd. The daemon copies its configuration to /run/loaded, and exits if that says `crash`.

const unitText = (extra = '') => `[Service]
ExecStart=/bin/sh -c 'cp /etc/app.conf /run/loaded; ! grep -q crash /run/loaded && exec sleep infinity'
ExecReload=/bin/cp /etc/app.conf /run/loaded
${extra}
[Install]
WantedBy=multi-user.target
`;

const works = waitFor('the app works', { until: sh`! grep -q wrong /run/loaded`, seconds: 0, fix: 'correct it' });

function app(content: string, { action = 'restartOn', extra = '', options = {} } = {}) {
  const config = file('/etc/app.conf', { content });
  const unitFile = unit('app.service', { content: unitText(extra) });
  const watched = action === 'restartOn' ? { restartOn: [config, unitFile] } : { reloadOn: [config] };
  const running = service('app', { enabled: true, running: true, ...watched, ...options });
  return withRollback(config, unitFile, running, works);
}

/** For a run that only prepares a test. Otherwise, it ends five seconds after the start of the service. */
const briefly = { stayUpSeconds: 1 };
const firstApp = (action?: string) => app('good\n', { action, options: briefly });

async function run(boxes: Sandbox | readonly Sandbox[], resources: () => Ensurable, check = false) {
  const all = [boxes].flat();
  const step = tasks('app', async ({ ensure }) => {
    await ensure(resources());
  });
  const events = await runLocalPlay(step, all.length, (name) => all[Number(name.slice(3)) - 1].environment, check);
  return {
    errors: events.flatMap((event) => (event.type === 'host-failed' ? [event.error.message] : [])),
    changed: events.flatMap((event) => (event.type === 'resource' && event.status !== 'ok' ? [event.id] : [])),
    rollbacks: events.flatMap((event) => (event.type === 'rollback' ? [[event.status, ...event.resources]] : [])),
    notes: events.flatMap((event) => (event.type === 'note' ? [event.id] : [])),
  };
}

const output = async (box: Sandbox, script: Script) =>
  (await runOn('dash', script, box.environment)).stdout.toString().trim();
const state = (box: Sandbox) =>
  output(box, sh`echo $(systemctl is-active app; cat /etc/app.conf /run/loaded; ls /var/lib/konverge/rollback)`);
const invocation = (box: Sandbox) => output(box, sh`systemctl show --value -p InvocationID app`);
const nothing = { errors: [], changed: [], rollbacks: [], notes: [] };

async function installed(resources: () => Ensurable = firstApp) {
  const box = await withSystemd();
  expect((await run(box, resources)).errors).toEqual([]);
  return box;
}

/** Makes the changes, and fails as a run does that is killed before it can roll back. */
const killedAfter = (resources: readonly Ensurable[]) =>
  withRollback(resources.slice(0, -1), {
    ...works,
    diff: () => [{ path: 'wait' }],
    apply: async () => {
      throw connectionLost('killed', { touched: true });
    },
  });

test.each([
  [
    'a start fails',
    'crash\n',
    'restartOn',
    /^app exited right after starting; rolled back file \/etc\/app.conf, service app$/,
  ],
  [
    'a check fails after a restart',
    'wrong\n',
    'restartOn',
    /the app works; rolled back file \/etc\/app.conf, service app$/,
  ],
  [
    'a check fails after a reload',
    'wrong\n',
    'reloadOn',
    /the app works; rolled back file \/etc\/app.conf, service app$/,
  ],
])(
  'the previous settings run again if %s, and a run with them changes nothing',
  async (_, content, action, message) => {
    const box = await installed(() => firstApp(action));
    const before = await invocation(box);

    const failed = await run(box, () => app(content, { action }));
    expect(failed.errors).toEqual([expect.stringMatching(message)]);
    expect(failed.rollbacks).toEqual([['restored', 'file /etc/app.conf', 'service app']]);
    expect(await state(box)).toBe('active good good');
    expect((await invocation(box)) === before).toBe(action === 'reloadOn');

    expect(await run(box, () => app('good\n', { action }))).toEqual(nothing);
    expect((await run(box, () => app('better\n', { action }))).errors).toEqual([]);
    expect(await state(box)).toBe('active better better');
  },
);

test('systemd loads a restored unit file', async () => {
  const box = await installed();
  const { errors } = await run(box, () => app('good\n', { extra: 'ExecStartPre=/bin/false' }));
  expect(errors).toEqual([expect.stringMatching(/failed to restart; rolled back unit app.service, service app$/)]);
  expect(await state(box)).toBe('active good good');
  expect(await run(box, () => app('good\n'))).toEqual(nothing);
});

test('a failed first installation leaves no file, unit or link', async () => {
  const box = await withSystemd();
  expect((await run(box, () => app('wrong\n'))).errors).toEqual([expect.stringContaining('rolled back')]);
  expect(await output(box, sh`find /etc/app.conf /etc/systemd/system /var/lib/konverge/rollback/* ! -type d`)).toBe('');
  expect(await output(box, sh`systemctl show -p LoadState,ActiveState app`)).toBe(
    'LoadState=not-found\nActiveState=inactive',
  );
});

test('a stopped, disabled and masked service runs again', async () => {
  const box = await withSystemd({ '/usr/lib/systemd/system/app.service': unitText(), '/etc/app.conf': 'good\n' });
  await output(box, sh`systemctl enable --now app`);
  const fails = waitFor('never', { until: sh`false`, seconds: 0, fix: 'none' });
  for (const options of [{ enabled: false }, { masked: true }]) {
    const { errors } = await run(box, () => withRollback(service('app', { running: false, ...options }), fails));
    expect(errors).toEqual([expect.stringMatching(/rolled back service app$/)]);
    expect(await output(box, sh`systemctl is-active app; systemctl is-enabled app`)).toBe('active\nenabled');
  }
});

test('a failure before the restart leaves the service running, and restores several edits of one file and a link', async () => {
  const box = await installed();
  await output(box, sh`ln -s /old /etc/current`);
  const before = await invocation(box);
  const { errors } = await run(box, () => {
    const files = [
      line('/etc/app.conf', { line: 'one' }),
      line('/etc/app.conf', { line: 'two' }),
      symlink('/etc/current', '/new'),
      file('/etc/other.conf', { content: 'x', validate: () => sh`false` }),
    ];
    return withRollback(files, service('app', { running: true, restartOn: files }));
  });
  expect(errors).toEqual([expect.stringContaining('rolled back line')]);
  expect(await state(box)).toBe('active good good');
  expect(await output(box, sh`readlink /etc/current`)).toBe('/old');
  expect(await invocation(box)).toBe(before);
});

test('one host tries a change, and the other stays untouched', async () => {
  const boxes = await Promise.all([installed(), installed()]);
  const before = await Promise.all(boxes.map(invocation));
  const { errors, changed } = await run(boxes, () => app('crash\n'));
  expect(errors.toSorted()).toEqual([
    expect.stringMatching(/^app exited/),
    expect.stringMatching(/^not changed, because a change failed on web\d$/),
  ]);
  expect(changed.filter((id) => id === 'app')).toHaveLength(1);
  expect(await Promise.all(boxes.map(state))).toEqual(['active good good', 'active good good']);
  expect((await Promise.all(boxes.map(invocation))).filter((id) => before.includes(id))).toHaveLength(1);
});

test('after a killed run, --check has a note, and the next run returns to the last settings that worked', async () => {
  const box = await installed();
  const killed = await run(box, () => killedAfter(app('wrong\n').slice(0, -1)));
  expect(killed.errors).toEqual([expect.stringContaining('not rolled back yet')]);
  expect(await state(box)).toMatch(/^active wrong wrong group-\w+$/);
  expect((await run(box, () => app('wrong\n'), true)).notes).toEqual(['rollback-pending']);

  const { errors } = await run(box, () => app('wrong\n'));
  expect(errors).toEqual([expect.stringMatching(/rolled back the changes of an interrupted run$/)]);
  expect(await state(box)).toBe('active good good');

  await run(box, () => killedAfter(app('wrong\n').slice(0, -1)));
  expect((await run(box, () => app('crash\n'))).rollbacks).toHaveLength(1);
  expect(await state(box)).toBe('active good good');

  await run(box, () => killedAfter(app('better\n').slice(0, -1)));
  expect(await run(box, () => app('better\n'))).toEqual(nothing);
  expect(await state(box)).toBe('active better better');
});

test('a run rolls back the changes that a killed run of 387ac8fb has left', async () => {
  const box = await installed();
  await output(box, sh`echo wrong >/etc/app.conf; systemctl restart app`);
  await output(box, sh`tar -C /var/lib/konverge -xzf ${fixture('387ac8fb/rollback.tgz')}`);
  await expect.poll(() => state(box)).toMatch(/^active wrong wrong group-\w+$/);

  const { errors } = await run(box, () => app('wrong\n'));
  expect(errors).toEqual([expect.stringMatching(/rolled back the changes of an interrupted run$/)]);
  expect(await state(box)).toBe('active good good');
});

test('a host without its turn starts the service that a killed run has stopped', async () => {
  const withOld = (content: string) => withRollback(service('old', { running: false }), ...app(content).slice(0, -1));
  const oldUnit = unit('old.service', { content: '[Service]\nExecStart=/bin/sleep infinity\n' });
  const both = () => [oldUnit, service('old', { running: true, ...briefly }), firstApp()];
  const boxes = await Promise.all([installed(both), installed(both)]);
  const oldState = () => output(boxes[1], sh`systemctl is-active old`);
  await run(boxes[1], () => killedAfter(withOld('better\n').slice(0, -1)));
  expect(await oldState()).toBe('inactive');

  let hasTried = false;
  const inOrder = tasks('in-order', async ({ host, ensure, check }) => {
    if (check) return;
    if (host.name === 'web2') await vi.waitUntil(() => hasTried, { timeout: 120_000 });
    await ensure(withOld('crash\n')).finally(() => (hasTried = true));
  });
  const events = await runLocalPlay(inOrder, 2, (name) => boxes[Number(name.slice(3)) - 1].environment);

  expect(events.findLast((event) => event.type === 'host-failed')?.error.message).toMatch(
    /a change failed on web1.*rolled back the changes of an interrupted run$/,
  );
  expect([await oldState(), await state(boxes[1])]).toEqual(['active', 'active good good']);
});

test('a role that catches the failure applies its fallback on all hosts', async () => {
  const boxes = await Promise.all([installed(), installed()]);
  const role = tasks('app', ({ ensure }) => ensure(app('crash\n')).catch(() => ensure(app('better\n'))));
  const events = await runLocalPlay(role, 2, (name) => boxes[Number(name.slice(3)) - 1].environment);
  expect(events.filter(({ type }) => type === 'host-failed')).toEqual([]);
  expect(await Promise.all(boxes.map(state))).toEqual(['active better better', 'active better better']);
});

test('after a killed first installation, a failed change does not remove the running service', async () => {
  const box = await withSystemd();
  await run(box, () => killedAfter(app('good\n').slice(0, -1)));
  expect((await run(box, () => app('crash\n'))).errors).toEqual([expect.stringContaining('rolled back')]);
  expect(await state(box)).toBe('active good good');
});

test('an invalid file does not roll back the changes of a killed run', async () => {
  const box = await installed();
  await run(box, () => killedAfter(app('better\n').slice(0, -1)));
  const invalid = file('/etc/app.conf', { content: 'x', validate: () => sh`false` });
  const { rollbacks } = await run(box, () => withRollback(invalid, service('app', { restartOn: [invalid] })));
  expect(rollbacks).toEqual([]);
  expect(await state(box)).toMatch(/^active better better group-\w+$/);
});

test('a rollback that fails says so, and the next run with good settings succeeds', async () => {
  const extra = 'ExecStartPre=/usr/bin/test ! -e /run/broken';
  const box = await installed(() => app('good\n', { extra }));
  await box.put('/run/broken', '');
  const failed = await run(box, () => app('better\n', { extra }));
  expect(failed.errors).toEqual(['app failed to restart; the rollback failed too']);
  expect(failed.rollbacks).toEqual([['failed', 'file /etc/app.conf', 'service app']]);

  await output(box, sh`rm /run/broken`);
  expect((await run(box, () => app('better\n', { extra }))).errors).toEqual([]);
  expect(await state(box)).toBe('active better better');
});

test('the error names what the service has loaded from outside the rollback', async () => {
  const box = await installed();
  const { errors } = await run(box, () => {
    const [program, config] = [file('/etc/program', { content: '2' }), file('/etc/app.conf', { content: 'crash\n' })];
    return [program, withRollback(config, service('app', { running: true, restartOn: [program, config] }))];
  });
  expect(errors).toEqual([expect.stringMatching(/service app, but not file \/etc\/program$/)]);
  expect(await box.get('/etc/program')).toBe('2');
});

test('--check lists what a failure would roll back, and saves nothing', async () => {
  const box = await installed();
  const { rollbacks } = await run(box, () => app('better\n'), true);
  expect(rollbacks).toEqual([['planned', 'file /etc/app.conf', 'service app']]);
  expect(await state(box)).toBe('active good good');
});

test('with a login check, the host rolls back by itself at the deadline, and then refuses the next change', async () => {
  const box = await installed();
  // The test moves the deadline instead of waiting for it.
  const expires = waitFor('the host has rolled back', {
    until: sh`for path in /var/lib/konverge/rollback/*/deadline; do [ ! -e "$path" ] || echo 0 >"$path"; done
grep -q good /run/loaded && [ -z "$(ls /var/lib/konverge/rollback)" ]`,
    seconds: 30,
    fix: 'none',
  });
  const waits = { ...expires, probe: { script: sh`:`, parse: () => ({ satisfied: false }) } };
  let hasWaited = false;
  const { errors } = await run(box, () =>
    withRollback(
      app('better\n').slice(0, -2),
      {
        ...waits,
        diff: () => (hasWaited ? [] : [{ path: 'wait' }]),
        async apply(...args) {
          await waits.apply(...args);
          hasWaited = true;
        },
      },
      file('/etc/late', { content: 'x' }),
      loginCheck(),
    ),
  );
  expect(errors).toEqual([expect.stringMatching(/^no new login has confirmed the change in time; rolled back file/)]);
  expect(await state(box)).toBe('active good good');
  expect(await box.get('/etc/late')).toBeUndefined();
});
