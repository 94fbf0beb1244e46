// The marks of neighboring packages share a round trip, with the real apt in an overlay.

import { expect, test } from 'vitest';
import { type AnyResource, command, pkg, sh } from '../../../../lib/index.ts';
import { debRepository } from '../../../support/package-fixtures.ts';
import { emptyDebianHost, packageSandbox } from '../../../support/package-sandbox.ts';
import { tempDir } from '../../../support/resource-harness.ts';
import { ensureCounting, openSession } from '../batched-host.ts';

const names = ['k-a', 'k-b', 'k-c', 'k-d'];

test('a batch of marks gives the events and the marks of single applies', { timeout: 300_000 }, async () => {
  const repo = await debRepository(
    await tempDir(),
    names.map((name) => ({ name, version: '1-1', provides: [`${name}-virtual`] })),
  );
  const box = await packageSandbox();
  await box.inside(sh`${emptyDebianHost}
echo ${`deb [trusted=yes] file:${repo} ./`} >/etc/apt/sources.list
apt-get update && apt-get -y install ${names}`);
  const session = await openSession(box);

  async function compare(resources: readonly AnyResource[]) {
    const run = async (isBatched: boolean) => {
      await box.inside(sh`apt-mark auto ${names}`);
      const result = await ensureCounting(session, resources, isBatched);
      return { ...result, automatic: await box.inside(sh`apt-mark showauto ${names}`) };
    };
    const [single, batched] = [await run(false), await run(true)];
    expect({ ...batched, trips: 0 }).toEqual({ ...single, trips: 0 });
    return batched;
  }

  const [a, b, c, d] = names.map((name) => pkg(name));
  expect(await compare([a, pkg('dpkg'), b, c, d])).toMatchObject({ trips: 2, automatic: '' });

  const byCommand = command('mark', { run: sh`apt-mark manual k-b`, unless: sh`! apt-mark showauto k-b | grep -q .` });
  const { events } = await compare([byCommand, a, b, pkg('k-c-virtual'), c, d]);
  expect(events).toContainEqual({ id: 'k-b', status: 'ok', changes: [] });
  expect(events).toContainEqual({ id: 'k-c', status: 'ok', changes: [] });

  await box.inside(sh`mv /usr/bin/apt-mark /usr/bin/apt-mark.real`);
  const refusingStub = '#!/bin/sh\n[ "$*" != "manual -- k-b" ] || exit 100\nexec apt-mark.real "$@"\n';
  await box.inside(sh`printf %s ${refusingStub} >/usr/bin/apt-mark; chmod 755 /usr/bin/apt-mark`);
  const failed = await compare([a, b, c]);
  expect(failed.events.at(-1)).toMatchObject({ code: 'CommandFailed', place: { resource: 'pkg k-b' } });
  expect(failed.automatic).toBe('k-b\nk-c\nk-d\n');
});
