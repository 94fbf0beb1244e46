import { describe, expect, test } from 'vitest';
import {
  type AnyResource,
  block,
  file,
  ini,
  line,
  onChange,
  type RoleContext,
  service,
  sh,
  tasks,
  unit,
} from '../../../../lib/index.ts';
import { sandboxHost } from '../../../support/sandbox-host.ts';

const path = '/etc/web.conf';

describe.each([
  ['restartOn', 'restart'],
  ['reloadOn', 'reload'],
] as const)('%s', (option, action) => {
  const web = (resource: AnyResource): AnyResource => service('web', { [option]: [resource] });
  const role =
    (resource: AnyResource) =>
    ({ ensure }: RoleContext) =>
      ensure(resource, web(resource));
  const only =
    (resource: AnyResource) =>
    ({ ensure }: RoleContext) =>
      ensure(resource);

  test.each([
    ['content', sh`echo edited >${path}`],
    ['mode', sh`chmod 600 ${path}`],
  ])('acts when a manual change of the %s is reverted', async (_, edit) => {
    const host = await sandboxHost();
    const conf = file(path, { content: 'a', mode: 0o644 });
    await host.run(role(conf));
    await host.shell(edit);
    expect(await host.run(role(conf), true)).toEqual([`file ${path}`, 'service web']);
    expect(await host.run(role(conf))).toEqual([`file ${path}`, 'service web']);
    expect(await host.run(role(conf))).toEqual([]);
    expect(await host.actions()).toEqual([action, action]);
  });

  test('acts once for each change of a run that did not know the service', async () => {
    const host = await sandboxHost();
    const conf = file(path, { content: 'a' });
    for (const _ of ['without a start record', 'with one']) {
      await host.box.put(path, 'edited');
      await host.run(only(conf));
      expect(await host.run(role(conf), true)).toEqual(['service web']);
      expect(await host.run(role(conf))).toEqual(['service web']);
      expect(await host.run(role(conf))).toEqual([]);
    }
  });

  test('acts once if two services of a run name the same change', async () => {
    const host = await sandboxHost();
    const conf = file(path, { content: 'a' });
    await host.run(({ ensure }) => ensure(conf, web(conf), service('web', { enabled: true, [option]: [conf] })));
    expect(await host.actions()).toEqual([action]);
  });

  test.each([
    ['line', line(path, { line: 'a = 1' })],
    ['block', block(path, { name: 'a', content: 'a = 1' })],
    ['ini', ini(path, { values: { a: 1 } })],
  ])('only notes a foreign edit beside a %s, also after a manual restart', async (_, resource) => {
    const host = await sandboxHost();
    await host.box.put(path, '');
    await host.run(role(resource));
    const step = tasks('test', role(resource));
    expect(await host.hosts.run(step, 'web1')).toMatchObject({ appliedChanges: [], notes: [] });
    for (const before of [sh`:`, sh`systemctl start web`]) {
      await host.shell(sh`${before}; /bin/sleep 0.02; echo 'b = 2' >>${path}`);
      for (const check of [true, false]) {
        expect(await host.hosts.run(step, 'web1', { check })).toMatchObject({
          appliedChanges: [],
          notes: [expect.stringContaining(`${path} changed after web was started`)],
        });
      }
    }
  });

  test('only notes a file that another tool wrote before the first run', async () => {
    const host = await sandboxHost();
    await host.box.put(path, 'a');
    const result = await host.hosts.run(tasks('test', role(file(path, { content: 'a' }))), 'web1');
    expect(result).toMatchObject({ appliedChanges: [], notes: [expect.stringContaining(path)] });
  });

  test('does not act when the role adopts a manual edit', async () => {
    const host = await sandboxHost();
    await host.run(role(file(path, { content: 'a' })));
    await host.box.put(path, 'b');
    expect(await host.run(role(file(path, { content: 'b' })))).toEqual([]);
  });

  test('does not act after a rejected write, and keeps an earlier change pending', async () => {
    const host = await sandboxHost();
    const rejected = file(path, { content: 'broken', validate: () => sh`false` });
    await host.run(role(file(path, { content: 'a' })));
    await expect(host.run(role(rejected))).rejects.toThrow('validation failed');
    expect(await host.run(role(file(path, { content: 'a' })))).toEqual([]);
    await host.run(only(file(path, { content: 'b' })));
    await expect(host.run(role(rejected))).rejects.toThrow('validation failed');
    expect(await host.run(role(file(path, { content: 'b' })))).toEqual(['service web']);
  });

  test('does not act for a unit file that only needs a daemon-reload', async () => {
    const host = await sandboxHost();
    const unitFile = unit('web.service', { content: '[Service]\n' });
    await host.run(role(unitFile));
    await host.shell(
      sh`touch /etc/systemd/system/web.service; sed -i /NeedDaemonReload/d "$MEMORY/unit"; echo NeedDaemonReload=yes >>"$MEMORY/unit"`,
    );
    expect(await host.run(role(unitFile), true)).toEqual(['unit web.service']);
    expect(await host.run(role(unitFile))).toEqual(['unit web.service']);
    expect(await host.run(role(unitFile))).toEqual([]);
  });
});

test('a new onChange does not run for an earlier change of its file', async () => {
  const host = await sandboxHost();
  const conf = file(path, { content: 'a' });
  await host.run(({ ensure }) => ensure(conf));
  expect(await host.run(({ ensure }) => ensure(conf, onChange('late', { of: [conf], run: sh`:` })))).toEqual([]);
});
