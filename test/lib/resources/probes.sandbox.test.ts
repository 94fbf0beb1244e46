import { expect, it } from 'vitest';
import { redact, reveal, secret } from '../../../lib/core/secret.ts';
import type { Probe } from '../../../lib/resources/contract.ts';
import { fileContent, find, secretFileContent, stat } from '../../../lib/resources/probes/paths.ts';
import { sh } from '../../../lib/script/sh.ts';
import { shells } from '../../support/resource-harness.ts';
import { badInput, machine } from './machine.ts';

const prepare = sh`cd /srv; mkdir d; printf 'private é' >a.conf; : >d/b.conf; : >${'new\nline'}; mkfifo pipe
chown daemon:4321 a.conf; chmod 4640 a.conf; touch -d @1000 a.conf; ln -s a.conf link; ln -s none dangling
install -d -o daemon /home/d; ln -s /srv /home/d/link; chown -h daemon /home/d/link`;

it.each(shells)('reads paths under %s', async (shell) => {
  const host = await machine(shell);
  await host.sh(prepare);
  const paths = async (...args: Parameters<typeof find>): Promise<string[]> =>
    (await host.read(find(...args))).map(({ path }) => path);
  const conf = { type: 'file', mode: 0o4640, owner: 'daemon', group: '4321', size: 10, modified: new Date(1e6) };
  expect(await host.read(stat('/srv/a.conf'))).toMatchObject(conf);
  expect(await host.read(stat('/srv/link', { follow: true }))).toMatchObject(conf);
  expect(await host.read(stat('/srv/dangling'))).toMatchObject({ type: 'symlink', target: 'none' });
  expect(await host.read(stat('/'))).toMatchObject({ path: '/', type: 'directory' });
  expect(await host.read(fileContent('/srv/link'))).toBe('private é');
  expect(await host.read(fileContent('/srv/d/b.conf'))).toBe('');
  expect(await paths('/srv', { type: 'file' })).toEqual(['/srv/a.conf', '/srv/new\nline']);
  expect(await paths('/srv', { name: '*.conf', depth: Number.POSITIVE_INFINITY })).toEqual([
    '/srv/a.conf',
    '/srv/d/b.conf',
  ]);
  expect(await paths('/', { name: /^srv$/g })).toEqual(['/srv']);
  expect(await paths('/srv', { type: 'other' })).toEqual(['/srv/pipe']);
  for (const probe of [
    stat('/srv/none/x'),
    stat('/srv/dangling', { follow: true }),
    fileContent('/srv/none'),
    secretFileContent('/srv/none'),
    find('/srv/none'),
  ]) {
    expect(await host.read<unknown>(probe)).toEqual(probe.assumed);
  }
  for (const probe of [stat('/home/d/link/a.conf'), fileContent('/home/d/link/a.conf'), find('/home/d/link')]) {
    await expect(host.read<unknown>(probe)).rejects.toMatchObject({ code: 'Refused' });
  }
  await expect(host.read(fileContent('/srv/pipe'))).rejects.toMatchObject({ code: 'ProbeFailed' });
  expect(reveal((await host.read(secretFileContent('/srv/a.conf'))) ?? secret(''))).toBe('private é');
  expect(redact('private é')).not.toContain('private');
});

it.each(shells)('does not call a path missing if the user cannot look, under %s', async (shell) => {
  const host = await machine(shell);
  await host.sh(sh`chmod 755 /srv; mkdir -m 700 /srv/private; mkdir /srv/private/d; : >/srv/private/a`);
  const read = (probe: Probe<unknown>) =>
    host.read({
      ...probe,
      script: sh`setpriv --reuid daemon --regid daemon --clear-groups sh -c ${probe.script.text}`,
    });

  const hidden = [stat('/srv/private/a'), fileContent('/srv/private/a'), find('/srv/private'), find('/srv/private/d')];
  for (const probe of hidden) await expect(read(probe)).rejects.toThrow('may not enter its directory');
  expect(await read(stat('/srv/private'))).toMatchObject({ type: 'directory' });
  expect(await read(stat('/srv/none/a'))).toBeUndefined();
});

it.each([() => stat('x'), () => fileContent('/a/../b'), () => find('/srv', { depth: 0 })])(
  'refuses bad input %#',
  (make) => {
    expect(make).toThrow(badInput);
  },
);
