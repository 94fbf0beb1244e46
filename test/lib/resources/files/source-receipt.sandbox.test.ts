import { hash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { absent, archive, directory, download, unarchive } from '../../../../lib/resources/files/index.ts';
import { notifiesFrom } from '../../../../lib/resources/notifying-changes.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { serve } from '../../../support/file-server.ts';
import { converge, noPriorChanges, shells } from '../../../support/resource-harness.ts';
import { machine } from '../machine.ts';

type Source = { urls: string[]; sha256: string };

describe.each(shells)('under %s', (shell) => {
  it.each([
    ['download', (source: Source) => download('/srv/tool', source)],
    ['archive', (source: Source) => archive('/srv/bin', { name: 'tool', members: { tool: 'tool' }, ...source })],
    ['unarchive', (source: Source) => unarchive('/srv/app', source)],
  ])('%s checks a new URL against the old checksum, but not a mirror', async (_, create) => {
    const host = await machine(shell);
    const pack = async (text: string) =>
      Buffer.from(await host.sh(sh`cd /run; echo ${text} >tool; tar -cz tool | base64`), 'base64');
    const [one, two] = [await pack('1'), await pack('2')];
    const { url, requests } = await serve({
      '/v1/tool': { body: one },
      '/v2/tool': { body: two },
      '/moved/tool?Expires=1': { body: two },
    });
    const from = (body: Buffer, ...urls: string[]) => create({ urls, sha256: hash('sha256', body) });

    await host.ensure(from(one, `${url}/v1/tool`));
    expect(
      await host.ensure(from(one, `${url}/mirror/tool`, `${url.replace('127.0.0.1', 'localhost')}/v1/tool`)),
    ).toEqual([]);
    expect(requests).toHaveLength(1);
    await expect(host.ensure(from(one, `${url}/v2/tool`))).rejects.toMatchObject({
      details: { said: expect.stringContaining('checksum mismatch') },
    });
    await host.ensure(from(two, `${url}/v2/tool`));

    expect(await host.notes(from(two, `${url}/none`))).toEqual([expect.stringContaining('does not answer')]);
    const moved = from(two, `${url}/moved/tool?Expires=1`);
    expect(notifiesFrom(moved, await host.read<unknown>(moved.probe), noPriorChanges)).toBe(false);
    expect(await host.ensure(moved)).toEqual(['check the new URL']);
    expect(await host.ensure(from(two, `${url}/moved/tool?Expires=2`))).toEqual([]);
  });

  async function withoutChecksum() {
    const host = await machine(shell);
    const [one, two] = [{ body: Buffer.from('1') }, { body: Buffer.from('2') }];
    const { url } = await serve({ '/1': one, '/same': one, '/2': two });
    const ensure = (path: string) => host.ensure(download('/srv/tool', { urls: [url + path], sha256: false }));
    await ensure('/1');
    return { host, ensure };
  }

  it('without a checksum, download replaces the file if the new URL has other content', async () => {
    const { host, ensure } = await withoutChecksum();
    expect(await ensure('/same')).toEqual(['check the new URL']);
    expect(await ensure('/2')).toEqual(['download from the new URL']);
    expect([await host.sh(sh`cat /srv/tool`), await ensure('/2')]).toEqual(['2', []]);
  });

  it('with a receipt of the first version, it fails instead, until the file is removed', async () => {
    const { host, ensure } = await withoutChecksum();
    await host.sh(sh`sed -i 2d /var/lib/konverge/sources/*`);
    expect(await ensure('/1')).toEqual([]);
    await expect(ensure('/2')).rejects.toMatchObject({ details: { id: 'download-url-changed' } });
    await host.sh(sh`rm /srv/tool`);
    await ensure('/2');
    expect(await host.sh(sh`cat /srv/tool`)).toBe('2');
  });
});

it('download refuses a directory also in a dry run, unless an earlier change may remove it', async () => {
  const { environment } = await machine();
  const resource = download('/srv', { urls: ['http://127.0.0.1/tool'], sha256: false });
  const error = { code: 'Refused', details: { fix: expect.stringContaining('/srv/NAME') } };
  for (const check of [true, false])
    await expect(
      converge('dash', resource, { ...environment, check, changed: [directory('/opt/a')] }),
    ).rejects.toMatchObject(error);

  const changed = [absent('/srv/a', { recursive: true })];
  expect(await converge('dash', resource, { ...environment, check: true, changed })).toMatchObject([{ path: 'type' }]);
});
