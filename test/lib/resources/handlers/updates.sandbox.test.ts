import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { lockScript } from '../../../../lib/connection/host-lock.ts';
import {
  type AnyResource,
  command,
  file,
  onChange,
  type RoleContext,
  type Script,
  service,
  sh,
  stat,
  tasks,
} from '../../../../lib/index.ts';
import { fixture } from '../../../compat/formats/fixtures.ts';
import { appRole } from '../../../compat/formats/handler-roles.ts';
import { sandboxHost } from '../../../support/sandbox-host.ts';

const handlers: [string, (resource: AnyResource, name: string) => AnyResource][] = [
  ['restartOn', (resource, name) => service(name, { restartOn: [resource] })],
  ['onChange', (resource, name) => onChange(name, { of: [resource], run: sh`:` })],
];

/** The last resource fails until /etc/ready exists. */
const interruption = command('interruption', { run: sh`false`, unless: sh`test -e /etc/ready` });

describe.each(handlers)('a pending %s', (_, createHandler) => {
  const role =
    (resource: AnyResource, name = 'web') =>
    ({ ensure }: RoleContext) =>
      ensure(resource, interruption, createHandler(resource, name));
  const migrate = (path: string, unless = sh`test -e ${path}`) =>
    command('migrate', { run: sh`touch ${path}`, unless });

  test('survives a new probe, and does not reach the handler of another role with the same id', async () => {
    const host = await sandboxHost();
    await expect(host.run(role(migrate('/etc/done')))).rejects.toThrow('interruption');
    await host.box.put('/etc/ready', '');
    expect(await host.run(role(migrate('/etc/passwd'), 'other'))).toEqual([]);
    const updated = role(migrate('/etc/done', sh`[ -f /etc/done ]`));
    expect(await host.run(updated)).toEqual([expect.stringMatching(/ web$/)]);
    expect(await host.run(updated)).toEqual([]);
  });

  test('of 982a50a9 runs once', async () => {
    const host = await sandboxHost();
    const keys = JSON.parse(readFileSync(fixture('982a50a9/handler-keys.json'), 'utf8'));
    await host.box.put(`/var/lib/konverge/changes/${keys.stat}`, 'a-uuid\n');
    await host.box.put('/etc/ready', '');
    const custom = { kind: 'custom', id: 'x', probe: stat('/srv/app'), diff: () => [], apply: async () => {} };
    expect(await host.run(role(custom))).toEqual([expect.stringMatching(/ web$/)]);
    expect(await host.run(role(custom))).toEqual([]);
  });
});

test('two roles with the same names for a command and its handler keep their own pending change', async () => {
  const host = await sandboxHost();
  await host.shell(sh`mkdir /etc/web`);
  await expect(host.run(appRole('shop', 1))).rejects.toThrow('interruption');
  await host.box.put('/etc/ready', '');
  for (const app of ['blog', 'shop', 'blog', 'shop']) await host.run(appRole(app, 1));
  expect(await host.log('ran')).toBe('blog\nshop\n');
});

describe.each(handlers)('a second %s of one command', (_name, createHandler) => {
  const issue = () => command('issue', { run: sh`touch /etc/issued`, unless: sh`test -e /etc/issued` });
  const first = (resource: AnyResource) => onChange('first', { of: [resource], run: sh`:` });
  const pause = { script: sh`:`, parse: () => 0 };

  test('runs once for each change if it follows a read in another role', async () => {
    const host = await sandboxHost();
    const roles = [
      tasks('a', ({ ensure }) => ensure(issue(), first(issue()))),
      tasks('b', async ({ ensure, read }) => {
        await read(pause);
        await ensure(issue(), createHandler(issue(), 'web'));
        await ensure(createHandler(issue(), 'web'));
      }),
    ];
    const all = ['command issue', 'onChange first', expect.stringMatching(/ web$/)];
    for (const _ of [1, 2]) {
      expect(await host.play(roles)).toEqual(all);
      expect(await host.play(roles)).toEqual([]);
      await host.shell(sh`rm /etc/issued`);
    }
  });

  test('runs later if the run that made the change has left its role out', async () => {
    const host = await sandboxHost();
    const a = tasks('a', ({ ensure }) => ensure(issue(), first(issue())));
    const b = tasks('b', ({ ensure }) => ensure(issue(), createHandler(issue(), 'web')));
    await host.play([a, b]);
    await host.shell(sh`rm /etc/issued`);

    expect(await host.play([a])).toEqual(['command issue', 'onChange first']);
    expect(await host.play([a, b])).toEqual([expect.stringMatching(/ web$/)]);
    expect(await host.play([a, b])).toEqual([]);
  });

  test('stays pending in a role that the failed run has not reached', async () => {
    const host = await sandboxHost();
    const roles = [
      tasks('a', ({ ensure }) => ensure(issue(), interruption)),
      tasks('b', ({ ensure }) => ensure(issue(), createHandler(issue(), 'web'))),
    ];
    await expect(host.play(roles)).rejects.toThrow('interruption');
    await host.box.put('/etc/ready', '');
    expect(await host.play(roles)).toEqual([expect.stringMatching(/ web$/)]);
    expect(await host.play(roles)).toEqual([]);
  });
});

test('an onChange of a file that another role has written survives a failed run, and ignores older changes', async () => {
  const host = await sandboxHost();
  const conf = (content: string) => file('/etc/web.conf', { content });
  const writer = (content: string) => tasks('a', ({ ensure }) => ensure(conf(content), interruption));
  const handler = (content: string) =>
    tasks('b', ({ ensure }) => ensure(onChange('x', { of: [conf(content)], run: sh`:` })));
  await expect(host.play([writer('1')])).rejects.toThrow('interruption');
  expect(await host.play([handler('1')])).toEqual([]);

  await expect(host.play([writer('2'), handler('2')])).rejects.toThrow('interruption');
  await host.box.put('/etc/ready', '');
  expect(await host.play([writer('2'), handler('2')])).toEqual(['onChange x']);
  expect(await host.play([writer('2'), handler('2')])).toEqual([]);
});

test('a new probe renames only the shared stamp and its record, and runs no handler', async () => {
  const role = (unless: Script) => {
    const migrate = command('migrate', { run: sh`touch /etc/done`, unless });
    return ({ ensure }: RoleContext) => ensure(migrate, ...handlers.map(([, create]) => create(migrate, 'web')));
  };
  async function listState(unless: Script, next: Script) {
    const host = await sandboxHost();
    await host.run(role(unless));
    const names = await host.shell(sh`cd /var/lib/konverge; find changes handlers -type f`);
    expect(await host.run(role(next))).toEqual([]);
    return new Set(names.trim().split('\n'));
  }

  const [a, b] = [sh`test -e /etc/done`, sh`[ -f /etc/done ]`];
  const renamed = (await listState(a, b)).difference(await listState(b, a));
  expect([...renamed]).toEqual([expect.stringMatching(/^changes/), expect.stringMatching(/^handlers/)]);
});

describe('a file that is newer than its unit, and has no stamp', () => {
  const conf = file('/etc/web.conf', { content: 'a' });
  const role = ({ ensure }: RoleContext) => ensure(conf, service('web', { restartOn: [conf] }));
  const formerHolder = readFileSync(fixture('982a50a9/host-lock'), 'utf8');
  const lock = lockScript('/run/konverge.lock', 'this release', 0);
  const write = sh`/bin/sleep 0.02; printf a >/etc/web.conf; chmod 644 /etc/web.conf`;
  const lockedBy = async (holder: string) => {
    const host = await sandboxHost();
    await host.shell(
      sh`mount -t tmpfs none /run && rm -rf /var/lib/konverge && printf %s ${holder} >/run/konverge.lock`,
    );
    return host;
  };

  test('is loaded once if 982a50a9 has run, also after other runs have taken the lock', async () => {
    const host = await lockedBy(formerHolder);
    await host.shell(write);
    expect(await host.run(role, true)).toEqual(['service web']);
    for (const _ of [1, 2]) await host.shell(lock);
    expect(await host.run(role)).toEqual(['service web']);
    expect(await host.run(role)).toEqual([]);
  });

  test.each([
    ['it was written after the update', formerHolder, sh`${lock}; ${write}`],
    [
      'the earlier release wrote stamps',
      formerHolder,
      sh`mkdir -p /var/lib/konverge/changes; : >/var/lib/konverge/changes/a; ${write}`,
    ],
    ['only this release has run', `${formerHolder.trim()} (version 0.12.0)\n`, write],
  ])('is not loaded if %s', async (_, holder, prepare) => {
    const host = await lockedBy(holder);
    await host.shell(prepare);
    expect(await host.run(role)).toEqual([]);
  });
});

test.each(['restartOn', 'reloadOn'])(
  '%s survives a state directory that was read-only during the write',
  async (option) => {
    const host = await sandboxHost({ folders: ['/run'] });
    const conf = file('/etc/app.conf', { content: 'new\n' });
    const role = ({ ensure }: RoleContext) => ensure(conf, interruption, service('web', { [option]: [conf] }));
    await host.shell(sh`mkdir -p /var/lib/konverge; mount -t tmpfs -o ro none /var/lib/konverge`);
    await expect(host.run(role)).rejects.toThrow('interruption');
    await host.shell(sh`umount /var/lib/konverge; touch /etc/ready`);
    expect(await host.run(role)).toEqual(['service web']);
    expect(await host.run(role)).toEqual([]);
    expect(await host.actions()).toHaveLength(1);
  },
);
