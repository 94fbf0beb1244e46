import { hash } from 'node:crypto';
import { assert, expect, test } from 'vitest';
import { currentRun } from '../../../../lib/core/run.ts';
import { type AnyResource, file, sh, takeover } from '../../../../lib/index.ts';
import { converge, probeOn, runOn, shells } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

const path = "/etc/shop's settings.conf";
const managed = file(path, { content: '# Managed by konverge\nport 2\n' });

async function strictHost(content: string) {
  currentRun().settings = { strictLevel: 2, accepted: [] };
  const host = await sandbox();
  await host.put(path, content);
  return host;
}

test.each(shells)('%s: a foreign file is refused, and copied once if that is allowed', async (shell) => {
  const host = await strictHost('port 1\n');
  const { environment } = host;
  await expect(converge(shell, takeover('shop', { of: [managed] }), environment)).rejects.toMatchObject({
    code: 'Refused',
    message: `shop replaces files that konverge did not write: ${path}`,
  });
  const allowed = takeover('shop', { of: [managed], allow: true });
  expect(await converge(shell, allowed, environment)).toEqual([{ path: `back up ${path} (not written by konverge)` }]);
  expect(await converge(shell, allowed, environment)).toEqual([]);
  const [foreign] = await probeOn(shell, allowed, environment);
  assert(foreign);
  expect(await host.get(foreign.copy)).toBe('port 1\n');
  expect((await runOn(shell, sh`stat -c %a /var/lib/konverge/replaced`, environment)).stdout.toString()).toBe('700\n');
});

test('a project below strict level 2 keeps the copy without an option', async () => {
  const { environment } = await strictHost('port 1\n');
  currentRun().settings = { strictLevel: 1, accepted: [] };
  expect(await converge('dash', takeover('shop', { of: [managed] }), environment)).toHaveLength(1);
});

test("the headers of all releases, an empty file and a package's default are not foreign", async () => {
  const host = await strictHost('');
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
  const { environment } = await strictHost('port 1\n');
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
