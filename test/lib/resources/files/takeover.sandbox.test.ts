import { hash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { assert, expect, test } from 'vitest';
import { type AnyResource, acceptNotes, file, service, sh, takeover, tasks } from '../../../../lib/index.ts';
import { converge, probeOn, runOn, shells } from '../../../support/resource-harness.ts';
import { applyRole, createRoleMachine } from '../../../support/role-machine.ts';
import { sandbox } from '../../../support/sandbox.ts';

const path = "/etc/shop's settings.conf";
const managed = file(path, { content: '# Managed by konverge\nport 2\n' });

async function hostWith(content: string) {
  const host = await sandbox({ layers: ['/usr/local'] });
  await host.put(path, content);
  return host;
}

test.each(shells)('%s: a foreign file is refused, and copied once if that is allowed', async (shell) => {
  const host = await hostWith('port 1\n');
  const { environment } = host;
  await expect(converge(shell, takeover('shop', { of: [managed] }), environment)).rejects.toMatchObject({
    code: 'Refused',
    message: `shop replaces files that konverge did not write: ${path} [foreign-file]`,
  });
  await expect(converge(shell, takeover('shop', { of: [managed], allow: false }), environment)).rejects.toThrow(
    'did not write',
  );
  const allowed = takeover('shop', { of: [managed], allow: true });
  expect(await converge(shell, allowed, environment)).toEqual([
    { path: `back up ${path} (not written by konverge)`, isDetail: true },
  ]);
  expect(await converge(shell, allowed, environment)).toEqual([]);
  const [foreign] = await probeOn(shell, allowed, environment);
  assert(foreign);
  expect(await host.get(foreign.copy)).toBe('port 1\n');
  expect((await runOn(shell, sh`stat -c %a /var/lib/konverge/replaced`, environment)).stdout.toString()).toBe('700\n');
});

test('an accepted foreign file is still copied', async () => {
  const { environment } = await hostWith('port 1\n');
  const accepting = acceptNotes(takeover('shop', { of: [managed] }), 'foreign-file');
  expect(await converge('dash', accepting, environment)).toHaveLength(1);
});

test("the headers of all releases, an empty file and a package's default are not foreign", async () => {
  const host = await hostWith('');
  const { environment } = host;
  await host.put('/var/lib/ucf/hashfile', `${hash('md5', 'from ucf\n')}  ${path}\n`);
  const conffile = file('/etc/debian_version', { content: 'other\n' });
  for (const content of [
    '',
    'from ucf\n',
    '# Written by konverge;',
    '! Managed by konverge:',
    '#\n# Kept by konverge;',
  ]) {
    await host.put(path, content);
    expect(await converge('dash', takeover('shop', { of: [managed, conffile] }), environment)).toEqual([]);
  }
});

test("a file without a header is konverge's if it has the content, or once konverge has written it", async () => {
  const { environment } = await hostWith('port 1\n');
  const withPort = (port: number) => file(path, { content: `port ${port}\n` });
  const [one, two, three] = [withPort(1), withPort(2), withPort(3)];
  const check = (resource: AnyResource) => converge('dash', takeover('shop', { of: [resource] }), environment);
  expect(await check(one)).toEqual([]);
  await expect(check(two)).rejects.toThrow('did not write');
  await converge('dash', two, environment);
  expect(await check(three)).toEqual([]);
  // A role with a header does not take the file of another role.
  await expect(check(managed)).rejects.toThrow('did not write');
});

test.each(shells)('%s: a new program or unit protects what it hides, unless a package has that', async (shell) => {
  const host = await hostWith('');
  const check = (target: string) =>
    converge(shell, takeover('shop', { of: [file(target, { content: 'new' })] }), host.environment);
  await host.put('/usr/local/bin/shop', 'by hand');
  await host.put('/usr/local/lib/systemd/system/shop.service', 'by hand');
  await expect(check('/usr/local/sbin/shop')).rejects.toThrow(
    'shop hides files that konverge did not write: /usr/local/bin/shop',
  );
  await expect(check('/etc/systemd/system/shop.service')).rejects.toThrow('/usr/local/lib/systemd/system/shop.service');
  for (const target of ['/usr/bin/shop', '/usr/local/bin/awk', '/etc/systemd/system/systemd-journald.service'])
    expect(await check(target)).toEqual([]);
  await host.put('/usr/local/sbin/shop', 'new');
  expect(await check('/usr/local/sbin/shop')).toEqual([]);
});

test('the refusal lists the files that are replaced and those that are hidden', async () => {
  const host = await hostWith('port 1\n');
  await host.put('/usr/local/bin/shop', 'by hand');
  const wrapper = file('/usr/local/sbin/shop', { content: 'new' });
  await expect(converge('dash', takeover('shop', { of: [wrapper, managed] }), host.environment)).rejects.toThrow(
    `${path}; it hides files that konverge did not write: /usr/local/bin/shop`,
  );
});

test.each(shells)('%s: an overwritten file of an installed role is copied without an option', async (shell) => {
  const host = await hostWith('port 1\n');
  const { environment } = host;
  const installed = takeover('shop', { of: [managed], isOwn: sh`true` });
  await expect(converge(shell, installed, environment)).rejects.toThrow('did not write');
  await converge(shell, managed, environment);
  await host.put(path, 'port 3\n');
  expect(await converge(shell, installed, environment)).toHaveLength(1);
  const [overwritten] = await probeOn(shell, installed, environment);
  assert(overwritten);
  expect(await host.get(overwritten.copy)).toBe('port 3\n');
});

test('an overwritten file is drift for the role whose content the service has loaded, and for no other', async () => {
  const host = await createRoleMachine();
  await writeFile(`${host.memory}/unit`, 'LoadState=loaded\nActiveState=inactive\nUnitFileState=enabled\n');
  const shop = service('shop', { running: true, restartOn: [managed] });
  await applyRole(
    host,
    tasks('shop', ({ ensure }) => ensure(managed, shop)),
  );
  await host.put(path, 'port 3\n');
  const other = file(path, { content: '# Managed by konverge\nport 4\n' });
  await expect(converge('dash', takeover('other', { of: [other] }), host.environment)).rejects.toThrow('did not write');
  expect(await converge('dash', takeover('shop', { of: [managed] }), host.environment)).toHaveLength(1);
});
