import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  type AnyResource,
  absent,
  command,
  file,
  line,
  onChange,
  type RoleContext,
  service,
  sh,
  symlink,
} from '../../../../lib/index.ts';
import { sandboxHost } from '../../../support/sandbox-host.ts';

/** Ends a real run at this point, as a killed controller would. */
const kill = ({ check }: RoleContext): void => {
  if (!check) throw new Error('killed');
};

const site =
  (name: string, content: string, option: 'restartOn' | 'reloadOn', killed = false) =>
  async (context: RoleContext) => {
    const conf = file(`/etc/web/${name}.conf`, { content });
    await context.ensure(conf);
    if (killed) kill(context);
    await context.ensure(service('web', { running: true, [option]: [conf] }));
  };

describe.each([
  ['restartOn', 'restart'],
  ['reloadOn', 'reload'],
] as const)('roles that share a service through %s', (option, action) => {
  test('act once for each change, and not in later runs', async () => {
    const web = await sandboxHost();
    const both = async (shop: string) => [
      ...(await web.run(site('shop', shop, option))),
      ...(await web.run(site('blog', '1', option))),
    ];
    await both('1');
    expect(await both('1')).toEqual([]);
    expect(await both('2')).toEqual(['file /etc/web/shop.conf', 'service web']);
    expect(await both('2')).toEqual([]);
    expect(await web.actions()).toEqual([action, action, action]);
  });
});

test('a reload by one role does not cancel the restart that another role still needs', async () => {
  const web = await sandboxHost();
  await expect(web.run(site('modules', '1', 'restartOn', true))).rejects.toThrow('killed');
  await web.run(site('shop', '1', 'reloadOn'));
  expect(await web.run(site('modules', '1', 'restartOn'))).toEqual(['service web']);
  expect(await web.actions()).toEqual(['reload', 'restart']);
});

test('roles that edit the same file reload once each', async () => {
  const web = await sandboxHost();
  await web.box.put('/etc/web.conf', '');
  const setting =
    (text: string) =>
    async ({ ensure }: RoleContext) => {
      const edit = line('/etc/web.conf', { line: text });
      await ensure(edit, service('web', { reloadOn: [edit] }));
    };
  for (const text of ['a', 'b', 'a', 'b']) await web.run(setting(text));
  expect(await web.actions()).toEqual(['reload', 'reload']);
});

const resources: [string, () => AnyResource][] = [
  ['file', () => file('/etc/web/a', { content: 'a' })],
  ['symlink', () => symlink('/etc/web/enabled', '/etc/web/available')],
  ['absent', () => absent('/etc/web/default')],
  ['command', () => command('migrate', { run: sh`touch /etc/web/done`, unless: sh`test -e /etc/web/done` })],
];
const count = sh`echo ran >>"$MEMORY/handler"`;
const handlers: [string, (resource: AnyResource) => AnyResource][] = [
  ['restartOn', (resource) => service('web', { restartOn: [resource] })],
  ['reloadOn', (resource) => service('web', { reloadOn: [resource] })],
  ['onChange', (resource) => onChange('count', { of: [resource], run: count })],
];

describe.each(handlers)('%s', (_name, createHandler) => {
  test.each(resources)('on %s is predicted, survives a killed run, and runs once', async (_kind, createResource) => {
    const web = await sandboxHost();
    await web.box.put('/etc/web/default', '');
    const titles = [createResource(), createHandler(createResource())].map(({ kind, id }) => `${kind} ${id}`);
    const role = (killed: boolean) => async (context: RoleContext) => {
      const resource = createResource();
      await context.ensure(resource);
      if (killed) kill(context);
      await context.ensure(createHandler(resource));
    };
    expect(await web.run(role(false), true)).toEqual(titles);
    await expect(web.run(role(true))).rejects.toThrow('killed');
    expect(await web.run(role(false), true)).toEqual(titles.slice(1));
    expect(await web.run(role(false))).toEqual(titles.slice(1));
    expect(await web.run(role(false))).toEqual([]);
    expect([...(await web.actions()), ...((await web.log('handler')).match(/ran/g) ?? [])]).toHaveLength(1);
  });

  test('runs again when a command repairs drift', async () => {
    const web = await sandboxHost();
    const role = async ({ ensure }: RoleContext) => {
      const repair = command('repair', { run: sh`touch /etc/done`, unless: sh`test -e /etc/done` });
      await ensure(repair, createHandler(repair));
    };
    await web.run(role);
    await web.shell(sh`rm /etc/done`);
    expect(await web.run(role, true)).toHaveLength(2);
    expect(await web.run(role)).toHaveLength(2);
    expect(await web.run(role)).toEqual([]);
  });
});

describe('onChange', () => {
  const aliases =
    (run: Parameters<typeof onChange>[1]['run'], content = 'a') =>
    async ({ ensure }: RoleContext) => {
      const conf = file('/etc/aliases.test', { content });
      await ensure(conf, onChange('newaliases', { of: [conf, false], run, cwd: '/etc', stdin: 'input', timeout: 60 }));
    };

  test('does not run for a resource that is already up to date', async () => {
    const web = await sandboxHost();
    await web.box.put('/etc/aliases.test', 'a');
    expect(await web.run(aliases(count))).toEqual([]);
  });

  test('stays pending until its command succeeds', async () => {
    const web = await sandboxHost();
    await expect(web.run(aliases(sh`exit 3`))).rejects.toMatchObject({ code: 'CommandFailed' });
    expect(await web.run(aliases(sh`echo "$PWD $(cat)" >"$MEMORY/handler"; exit 0`))).toEqual(['onChange newaliases']);
    expect(await web.log('handler')).toBe('/etc input\n');
    expect(await web.run(aliases(count))).toEqual([]);
  });

  test('stops at a failure, except after set +e', async () => {
    const web = await sandboxHost();
    await expect(web.run(aliases(sh`false; true`))).rejects.toMatchObject({ code: 'CommandFailed' });
    expect(await web.run(aliases(sh`set +e; false; true`))).toEqual(['onChange newaliases']);
  });

  test('calls a function on the controller once for each change, and never under --check', async () => {
    const web = await sandboxHost();
    let calls = 0;
    const notify = async () => {
      calls++;
    };
    await web.run(aliases(notify), true);
    for (const content of ['a', 'a', 'b']) await web.run(aliases(notify, content));
    expect(calls).toBe(2);
  });

  test('follows a change that was made before the engine knew of the handler', async () => {
    const web = await sandboxHost();
    const role =
      (content: string, killed = false) =>
      async (context: RoleContext) => {
        const conf = file('/etc/late', { content });
        await context.ensure(conf);
        await context.read({ script: sh`:`, parse: () => 0 });
        if (killed) kill(context);
        await context.ensure(onChange('late', { of: [conf], run: count }));
      };
    await web.run(role('1'));
    await expect(web.run(role('2', true))).rejects.toThrow('killed');
    for (const _ of [1, 2]) await web.run(role('2'));
    expect(await web.log('handler')).toBe('ran\nran\n');
  });

  test('refuses a command that is a plain string', () => {
    expect(() => onChange('x', { of: [], run: 'newaliases' as never })).toThrow(
      expect.objectContaining({ code: 'BadInput' }),
    );
  });
});

describe('service with validate', () => {
  const validate = sh`! grep -r broken /etc/web`;
  const role =
    (content: string, killed = false) =>
    async (context: RoleContext) => {
      const changes = [
        file('/etc/web/main.conf', { content, mode: 0o640 }),
        content !== 'good' && [
          file('/etc/web/new dir/extra.conf', { content: 'extra' }),
          line('/etc/web/shared.conf', { line: 'one' }),
          line('/etc/web/shared.conf', { line: 'two' }),
          symlink('/etc/web/enabled', 'other'),
          absent('/etc/web/old', { recursive: true }),
        ],
      ];
      await context.ensure(changes);
      if (killed) kill(context);
      await context.ensure(service('web', { running: true, reloadOn: changes, validate }));
    };
  const snapshot = sh`cd /etc/web && /usr/bin/find . ! -type d -printf '%p %m %U %l\n' | sort && grep -r '' . | sort`;

  test('rolls back a rejected configuration, also when an earlier run was killed', async () => {
    const web = await sandboxHost();
    await web.shell(
      sh`mkdir -p /etc/web/old && cd /etc/web && echo x >old/x && echo y >shared.conf && chown 7 shared.conf && ln -s site enabled`,
    );
    await web.run(role('good'));
    const before = await web.shell(snapshot);
    await expect(web.run(role('broken 1', true))).rejects.toThrow('killed');
    await expect(web.run(role('broken 2'))).rejects.toMatchObject({
      code: 'CommandFailed',
      details: { said: expect.stringMatching(/broken 2[^]*rolled back \/etc\/web\/main.conf/) },
    });
    expect(await web.shell(snapshot)).toBe(before);
    expect(await web.run(role('good'))).toEqual([]);
    expect(await web.run(role('better'), true)).toEqual(await web.run(role('better')));
    expect(await web.actions()).toEqual(['reload', 'reload']);
    expect(await web.shell(sh`ls /var/lib/konverge/rollback`)).toBe('');
  });
});

test('service validates the files of a stopped unit, and does not start it on a rejected configuration', async () => {
  const web = await sandboxHost();
  await writeFile(join(web.box.memory, 'unit'), 'LoadState=loaded\nActiveState=inactive\n');
  for (const running of [true, 'any'] as const) {
    const role = async ({ ensure }: RoleContext) => {
      const conf = file('/etc/web.conf', { content: 'x' });
      await ensure(conf, service('web', { running, restartOn: [conf], validate: sh`false` }));
    };
    expect(await web.run(role, true)).toContain('service web');
    await expect(web.run(role)).rejects.toMatchObject({ code: 'CommandFailed' });
    expect(await web.shell(sh`ls /etc/web.conf`)).toBe('');
  }
  expect(await web.log('log')).toBe('');
});

test('service explains that a oneshot unit cannot be kept running', async () => {
  const web = await sandboxHost();
  await writeFile(
    join(web.box.memory, 'unit'),
    'LoadState=loaded\nActiveState=inactive\nType=oneshot\nResult=success\n',
  );
  await writeFile(join(web.box.memory, 'dies'), '');
  await expect(web.run(({ ensure }) => ensure(service('job', { running: true })))).rejects.toMatchObject({
    details: { fix: expect.stringContaining('RemainAfterExit=yes') },
  });
});
