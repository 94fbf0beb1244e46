import { describe, expect, it } from 'vitest';
import { sh, unarchive } from '../../../../lib/index.ts';
import { shells } from '../../../support/resource-harness.ts';
import { machine } from '../machine.ts';

describe.each(shells)('under %s', (shell) => {
  async function setUp(options = {}) {
    const host = await machine(shell);
    await host.sh(sh`mkdir /run/a; cd /run/a; mkdir -p gone/deep uploads empty
for name in main 'old [1]' edited shared gone/deep/a uploads/default empty/a; do echo 1 >"$name"; done
ln -s main link; ln -s main moved
tar -cf ../1.tar .; tar -cf ../other.tar shared; rm empty/a; tar -cf ../2.tar main empty`);
    const unpack = (version: number) =>
      host.ensure(unarchive('/srv/app', { onHost: `/run/${version}.tar`, ...options }));
    await unpack(1);
    const list = async () => (await host.sh(sh`cd /srv/app; find * | sort`)).split('\n');
    return { host, unpack, list };
  }

  it('unarchive removes the unmodified members that the new archive lacks, and nothing else', async () => {
    const { host, unpack, list } = await setUp();
    await host.ensure(unarchive('/srv/app', { name: 'other', onHost: '/run/other.tar' }));
    await host.ensure(unarchive('/srv/elsewhere', { onHost: '/run/1.tar' }));
    await host.sh(sh`cd /srv/app; echo mine >edited; echo mine >uploads/photo; ln -sf edited moved`);

    await unpack(2);
    expect(await list()).toEqual(['edited', 'empty', 'main', 'moved', 'shared', 'uploads', 'uploads/photo']);
    expect(await unpack(2)).toEqual([]);
  });

  it('unarchive follows no link that has replaced a directory', async () => {
    const { host, unpack } = await setUp();
    await host.sh(sh`mv /srv/app/gone /srv/kept; ln -s /srv/kept /srv/app/gone`);
    await unpack(2);
    expect(await host.sh(sh`cat /srv/kept/deep/a`)).toBe('1');
  });

  it.each([
    ['with creates', { creates: 'main' }, sh`:`],
    ['after a receipt without checksums', {}, sh`rm /var/lib/konverge/unarchive/*.sums`],
  ])('unarchive removes nothing %s', async (_, options, prepare) => {
    const { host, unpack, list } = await setUp(options);
    await host.sh(prepare);
    const before = await list();
    expect(await unpack(1)).toEqual([]);
    await unpack(2);
    expect(await list()).toEqual(before);
  });
});
