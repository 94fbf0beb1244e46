import { expect, test } from 'vitest';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import { file } from '../../../../lib/resources/files/file.ts';
import { type ServiceOptions, service } from '../../../../lib/resources/services/service.ts';
import { unit } from '../../../../lib/resources/services/unit.ts';
import { waitFor } from '../../../../lib/resources/wait-for.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { converge, runOn, shells } from '../../../support/resource-harness.ts';
import type { Sandbox } from '../../../support/sandbox.ts';
import { tenAtLeast } from '../idempotence/convergence.ts';
import { withSystemd } from '../systemd.ts';

// Runs real systemd. Units are tested concurrently, because most of the time is spent waiting.

const vendorDir = '/usr/lib/systemd/system';
const install = '[Install]\nWantedBy=multi-user.target\n';
const daemon = '[Service]\nExecStart=/bin/sleep infinity\n';
/** Fails synchronously on its first start. */
const failsOnce = `${daemon}ExecStartPre=/bin/sh -c '[ -e /run/%n ] || { : >/run/%n; exit 1; }'\n`;
const script = `#!/bin/sh
### BEGIN INIT INFO
# Provides: x
# Required-Start:
# Required-Stop:
# Default-Start: 2 3 4 5
# Default-Stop: 0 1 6
### END INIT INFO
if [ "$1" = start ]; then sleep 1000 & fi
`;

const up: ServiceOptions = { enabled: true, running: true };
const off: ServiceOptions = { enabled: false, running: false };
const masked: ServiceOptions = { masked: true, running: false };
const starts = 'start';

type State = readonly [
  name: string,
  text: string,
  verbs: string,
  options: ServiceOptions,
  changes: string,
  finalState: string,
];
const unitStates: readonly State[] = [
  ['disabled', daemon + install, '', up, `enable, ${starts}`, 'enabled active'],
  ['masked', daemon + install, 'mask', up, `unmask, enable (currently masked), ${starts}`, 'enabled active'],
  [
    'masked until the next boot',
    daemon + install,
    'mask --runtime',
    up,
    `unmask, enable (currently masked-runtime), ${starts}`,
    'enabled active',
  ],
  [
    'masked at runtime, to be masked permanently',
    daemon + install,
    'mask --runtime',
    masked,
    'mask permanently',
    'masked inactive',
  ],
  ['to be masked', daemon + install, 'enable --now', masked, 'mask, stop', 'masked inactive'],
  [
    'enabled until the next boot',
    daemon + install,
    'enable --runtime',
    off,
    'disable (currently enabled-runtime)',
    'disabled inactive',
  ],
  [
    'enabled at runtime and permanently',
    daemon + install,
    'enable --runtime,enable',
    off,
    'disable',
    'disabled inactive',
  ],
  ['static', daemon, 'start', off, 'stop', 'static inactive'],
  ['failed', failsOnce + install, 'start', up, 'enable, start (currently failed)', 'enabled active'],
];
const scriptStates: readonly State[] = [
  ['a disabled init script', script, '', up, `enable, ${starts}`, 'enabled active'],
  ['an enabled init script', script, 'enable,start', off, 'disable, stop', 'disabled inactive'],
  ['an init script that is already disabled', script, '', off, '', 'disabled inactive'],
];

const applyAndDescribe = async (resource: AnyResource, box: Sandbox, shell: (typeof shells)[number]): Promise<string> =>
  (await converge(shell, resource, box.environment)).map(({ path }) => path).join(', ');
const run = async (box: Sandbox, command: ReturnType<typeof sh>): Promise<string> =>
  (await runOn('dash', command, box.environment)).stdout.toString().trim().replaceAll('\n', ' ');

tenAtLeast([...unitStates, ...scriptStates]);

test.each([
  ['a unit', unitStates],
  ['an init script', scriptStates],
])('service converges from every state of %s and is idempotent', async (_, states) => {
  const units = states.map(
    ([, text], i) => [text === script ? `/etc/init.d/u${i}` : `${vendorDir}/u${i}.service`, text] as const,
  );
  const box = await withSystemd(Object.fromEntries(units));
  const outcomes = states.map(async ([name, , verbs, options], i) => {
    for (const verb of verbs.split(',')) await run(box, sh`systemctl ${verb.split(' ')} ${`u${i}`}`);
    const shell = shells[i % shells.length] ?? 'dash';
    const first = await applyAndDescribe(service(`u${i}`, options), box, shell);
    const second = await applyAndDescribe(service(`u${i}`, options), box, shell);
    return [name, first, await run(box, sh`systemctl is-enabled ${`u${i}`}; systemctl is-active ${`u${i}`}`), second];
  });
  expect(await Promise.all(outcomes)).toEqual(
    states.map(([name, , , , changes, finalState]) => [name, changes, finalState, '']),
  );
});

test('service detects a pending restart or reload from the host alone', async () => {
  const box = await withSystemd();
  const invocation = (): Promise<string> => run(box, sh`systemctl show -p InvocationID x`);
  const conf = (content: string): AnyResource => file('/etc/x.conf', { content });
  const reloads = `ExecReload=/bin/sh -c 'echo reloaded >>/run/%n'\n`;
  const text = (extra: string): AnyResource => unit('x.service', { content: daemon + reloads + extra + install });
  const steps: readonly (readonly [first: AnyResource, options: ServiceOptions, changes: string])[] = [
    [text(''), { ...up, restartOn: [text(''), conf('1')] }, `enable, ${starts}`],
    [conf('2'), { ...up, restartOn: [text(''), conf('2')] }, 'restart to load /etc/x.conf'],
    [text('\n'), { ...up, restartOn: [text('\n'), conf('2')] }, 'restart to load x.service'],
    [conf('3'), { ...up, reloadOn: [conf('3')] }, 'reload to load /etc/x.conf'],
  ];
  await applyAndDescribe(conf('1'), box, 'dash');
  for (const [first, options, changes] of steps) {
    const before = await invocation();
    await applyAndDescribe(first, box, 'dash');
    expect(await applyAndDescribe(service('x.service', options), box, 'dash')).toBe(changes);
    const after = await invocation();
    expect(after === before).toBe(changes.startsWith('reload'));
    expect(await applyAndDescribe(service('x.service', options), box, 'dash')).toBe('');
    expect(await invocation()).toBe(after);
  }
  expect(await run(box, sh`cat /run/x.service`)).toBe('reloaded');
});

// This needs its own systemd, because enabling any unit resets the start counters of the others.
test('service starts a unit that has hit its start limit', async () => {
  const text = `[Unit]\nStartLimitBurst=1\nStartLimitIntervalSec=1h\n${failsOnce}`;
  const box = await withSystemd({ [`${vendorDir}/x.service`]: text });
  expect(await run(box, sh`systemctl start x; systemctl start x || echo refused`)).toBe('refused');
  expect(await applyAndDescribe(service('x', { running: true }), box, 'dash')).toBe('start (currently failed)');
});

test('service reports why a unit does not stay up', async () => {
  const units = [
    ['[Service]\nExecStart=/bin/false\n', 'exited right after starting'],
    ['[Service]\nExecStart=/bin/false\nRestart=always\nRestartSec=1h\n', 'exited right after starting'],
    ['[Service]\nType=notify\nExecStart=/bin/false\n', 'failed to start'],
    ['[Service]\nExecStart=/bin/nothing\n', 'exited right after starting'],
    ['[Service]\nType=oneshot\nExecStart=/bin/false\n', 'failed to start'],
    ['[Service]\n', 'failed to start'],
  ] as const;
  const box = await withSystemd(Object.fromEntries(units.map(([text], i) => [`${vendorDir}/u${i}.service`, text])));
  const failures = units.map(async ([, message], i) => {
    const resource = service(`u${i}`, { running: true });
    await expect(converge(shells[i % shells.length] ?? 'dash', resource, box.environment)).rejects.toMatchObject({
      code: 'CommandFailed',
      message: `u${i} ${message}`,
      details: {
        said: expect.stringMatching(/No (journal|entries)/),
        fix: expect.stringContaining(`journalctl -u u${i}`),
      },
    });
  });
  await Promise.all(failures);
});

test.each(['reload', 'restart'])('a %s stays pending until the daemon has loaded the file', async (action) => {
  const load = "/bin/sh -c '[ -e /run/busy ] || cp /etc/x.conf /run/loaded'";
  const box = await withSystemd({ [`${vendorDir}/x.service`]: `${daemon}ExecStartPre=${load}\nExecReload=${load}\n` });
  const verify = waitFor('x is current', { until: sh`cmp /etc/x.conf /run/loaded`, seconds: 0, fix: 'free the port' });
  const deploy = async (content: string) => {
    const conf = file('/etc/x.conf', { content });
    await applyAndDescribe(conf, box, 'dash');
    return applyAndDescribe(service('x', { [`${action}On`]: [conf], verify }), box, 'dash');
  };
  await run(box, sh`printf 1 >/etc/x.conf; systemctl start x; touch /run/busy`);
  expect(await deploy('1')).toBe('');
  const failure = {
    message: expect.stringContaining('x did not pass its check'),
    details: {
      said: expect.stringMatching(/differ.*No (journal|entries)/s),
      fix: expect.stringContaining('free the port'),
      touched: true,
    },
  };
  await expect(deploy('2')).rejects.toMatchObject(failure);
  await expect(deploy('2')).rejects.toMatchObject(failure);
  expect(await run(box, sh`rm /run/busy; systemctl is-active x; cat /run/loaded`)).toBe('active 1');
  expect(await deploy('2')).toBe(`${action}, because its last check has not passed`);
  expect(await run(box, sh`cat /run/loaded; rm /run/loaded`)).toBe('2');
  expect(await deploy('2')).toBe('');
});
