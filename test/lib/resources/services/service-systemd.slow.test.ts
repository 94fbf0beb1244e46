import { expect, test } from 'vitest';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import { file } from '../../../../lib/resources/files/file.ts';
import { type ServiceOptions, service } from '../../../../lib/resources/services/service.ts';
import { unit } from '../../../../lib/resources/services/unit.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { converge, runOn, shells } from '../../../support/resource-harness.ts';
import type { Sandbox } from '../../../support/sandbox.ts';
import { tenAtLeast } from '../idempotence/convergence.ts';
import { withSystemd } from '../systemd.ts';

// systemd itself. Many units at once, as most of the time is waiting.

const brought = '/usr/lib/systemd/system';
const install = '[Install]\nWantedBy=multi-user.target\n';
const daemon = '[Service]\nExecStart=/bin/sleep infinity\n';
/** Fails when it is started for the first time, and whoever starts it is told so. */
const late = `${daemon}ExecStartPre=/bin/sh -c '[ -e /run/%n ] || { : >/run/%n; exit 1; }'\n`;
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
const starts = 'running: inactive -> active';

type State = readonly [name: string, text: string, verbs: string, wish: ServiceOptions, changes: string, then: string];
const states: readonly State[] = [
  ['disabled', daemon + install, '', up, `enabled: disabled -> enabled, ${starts}`, 'enabled active'],
  [
    'masked',
    daemon + install,
    'mask',
    up,
    `masked: yes -> no, enabled: masked -> enabled, ${starts}`,
    'enabled active',
  ],
  [
    'masked until the next boot',
    daemon + install,
    'mask --runtime',
    up,
    `masked: until the next boot -> no, enabled: masked-runtime -> enabled, ${starts}`,
    'enabled active',
  ],
  [
    'masked until the next boot, and for good',
    daemon + install,
    'mask --runtime',
    masked,
    'masked: until the next boot -> yes',
    'masked inactive',
  ],
  [
    'to be masked',
    daemon + install,
    'enable --now',
    masked,
    'masked: no -> yes, running: active -> inactive',
    'masked inactive',
  ],
  [
    'enabled until the next boot',
    daemon + install,
    'enable --runtime',
    off,
    'enabled: enabled-runtime -> disabled',
    'disabled inactive',
  ],
  [
    'enabled in both ways',
    daemon + install,
    'enable --runtime,enable',
    off,
    'enabled: enabled -> disabled',
    'disabled inactive',
  ],
  ['static', daemon, 'start', off, 'running: active -> inactive', 'static inactive'],
  ['failed', late + install, 'start', up, 'enabled: disabled -> enabled, running: failed -> active', 'enabled active'],
  ['of /etc/init.d', script, '', up, `enabled: disabled -> enabled, ${starts}`, 'enabled active'],
  [
    'of /etc/init.d, and starts at boot',
    script,
    'enable,start',
    off,
    'enabled: enabled -> disabled, running: active -> inactive',
    'disabled inactive',
  ],
  ['of /etc/init.d, and does not', script, '', off, '', 'disabled inactive'],
];

const changesOf = async (wish: AnyResource, it: Sandbox, shell: (typeof shells)[number]): Promise<string> =>
  (await converge(shell, wish, it.environment)).map(({ path, from, to }) => `${path}: ${from} -> ${to}`).join(', ');
const said = async (it: Sandbox, asked: ReturnType<typeof sh>): Promise<string> =>
  (await runOn('dash', asked, it.environment)).stdout.toString().trim().replaceAll('\n', ' ');

test('whatever state a unit is in, it becomes as wished, and the second run finds nothing to do', async () => {
  const units = states.map(
    ([, text], i) => [text === script ? `/etc/init.d/u${i}` : `${brought}/u${i}.service`, text] as const,
  );
  const it = await withSystemd(Object.fromEntries(units));
  const outcomes = tenAtLeast(states).map(async ([name, , verbs, wish], i) => {
    for (const verb of verbs.split(',')) await said(it, sh`systemctl ${verb.split(' ')} ${`u${i}`}`);
    const shell = shells[i % shells.length] ?? 'dash';
    const first = await changesOf(service(`u${i}`, wish), it, shell);
    const second = await changesOf(service(`u${i}`, wish), it, shell);
    return [name, first, await said(it, sh`systemctl is-enabled ${`u${i}`}; systemctl is-active ${`u${i}`}`), second];
  });
  expect(await Promise.all(outcomes)).toEqual(states.map(([name, , , , changes, then]) => [name, changes, then, '']));
});

test('what it was started with is known, also to a run that knows nothing of the last one', async () => {
  const it = await withSystemd();
  const invocation = (): Promise<string> => said(it, sh`systemctl show -p InvocationID x`);
  const conf = (content: string): AnyResource => file('/etc/x.conf', { content });
  const reloads = `ExecReload=/bin/sh -c 'echo reloaded >>/run/%n'\n`;
  const text = (more: string): AnyResource => unit('x.service', { content: daemon + reloads + more + install });
  const steps: readonly (readonly [first: AnyResource, wish: ServiceOptions, changes: string])[] = [
    [text(''), { ...up, restartOn: [text(''), conf('1')] }, `enabled: disabled -> enabled, ${starts}`],
    [conf('2'), { ...up, restartOn: [text(''), conf('2')] }, 'restart: runs with older /etc/x.conf -> restarted'],
    [text('\n'), { ...up, restartOn: [text('\n'), conf('2')] }, 'restart: runs with older x.service -> restarted'],
    [conf('3'), { ...up, reloadOn: [conf('3')] }, 'reload: runs with older /etc/x.conf -> reloaded'],
  ];
  await changesOf(conf('1'), it, 'dash');
  for (const [first, wish, changes] of steps) {
    const before = await invocation();
    await changesOf(first, it, 'dash');
    expect(await changesOf(service('x.service', wish), it, 'dash')).toBe(changes);
    const after = await invocation();
    expect(after === before).toBe(changes.startsWith('reload'));
    expect(await changesOf(service('x.service', wish), it, 'dash')).toBe('');
    expect(await invocation()).toBe(after);
  }
  expect(await said(it, sh`cat /run/x.service`)).toBe('reloaded');
});

// Alone: whenever a unit is enabled systemd forgets how often the others were started.
test('a start limit that was hit keeps nobody from starting it', async () => {
  const text = `[Unit]\nStartLimitBurst=1\nStartLimitIntervalSec=1h\n${late}`;
  const it = await withSystemd({ [`${brought}/x.service`]: text });
  expect(await said(it, sh`systemctl start x; systemctl start x || echo refused`)).toBe('refused');
  expect(await changesOf(service('x', { running: true }), it, 'dash')).toBe('running: failed -> active');
});

test('a unit that does not stay up is a failure that says why', async () => {
  const units = [
    ['[Service]\nExecStart=/bin/false\n', 'did not stay up after its start'],
    ['[Service]\nExecStart=/bin/false\nRestart=always\nRestartSec=1h\n', 'did not stay up after its start'],
    ['[Service]\nType=notify\nExecStart=/bin/false\n', 'did not start'],
    ['[Service]\nExecStart=/bin/nothing\n', 'did not stay up after its start'],
    ['[Service]\nType=oneshot\nExecStart=/bin/false\n', 'did not start'],
    ['[Service]\n', 'did not start'],
  ] as const;
  const it = await withSystemd(Object.fromEntries(units.map(([text], i) => [`${brought}/u${i}.service`, text])));
  const failures = units.map(async ([, message], i) => {
    const wish = service(`u${i}`, { running: true });
    await expect(converge(shells[i % shells.length] ?? 'dash', wish, it.environment)).rejects.toMatchObject({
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
