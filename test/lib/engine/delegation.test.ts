import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { command, line, sh, tasks } from '../../../lib/index.ts';
import { runLocalPlay } from '../../support/local-play.ts';
import { tempDir } from '../../support/resource-harness.ts';

test('several hosts edit one file of another host, and a command that they share runs once', async () => {
  const path = join(await tempDir(), 'hosts.allow');
  writeFileSync(path, '');
  const step = tasks('register', async ({ host, on }) => {
    const header = command('header', { run: sh`sleep 0.1; echo header >>${path}`, unless: sh`grep -q header ${path}` });
    await (await on('shared')).ensure(
      header,
      ['a', 'b'].map((key) => line(path, { line: `${key} ${host.name}` })),
    );
  });
  const statuses = async (): Promise<readonly string[]> =>
    (await runLocalPlay(step, 3)).flatMap((event) => {
      if (event.type === 'resource') return event.status === 'ok' ? [] : [event.status];
      return event.type === 'note' || event.type === 'host-failed' ? [event.type] : [];
    });
  expect(await statuses()).toEqual(Array.from({ length: 7 }, () => 'changed'));
  expect(readFileSync(path, 'utf8').trim().split('\n').toSorted().join()).toBe(
    'a web1,a web2,a web3,b web1,b web2,b web3,header',
  );
  expect(await statuses()).toEqual([]);
});

test('a concurrent resource does not delay the change of another host, on which it depends', async () => {
  const folder = await tempDir();
  const [started, released] = [join(folder, 'started'), join(folder, 'released')];
  const wait = (path: string) => sh`for _ in $(seq 100); do [ -e ${path} ] && exit 0; sleep 0.1; done; exit 1`;
  const step = tasks('drain', async ({ host, on, ensure }) => {
    const shared = await on('shared');
    if (host.name === 'web1') {
      const drain = command('drain', { run: sh`: >${started}; ${wait(released)}`, unless: sh`[ -e ${released} ]` });
      await shared.ensure({ ...drain, concurrent: true });
      return;
    }
    await ensure(command('wait', { run: wait(started), unless: sh`[ -e ${started} ]` }));
    await shared.ensure(command('uncordon', { run: sh`: >${released}`, unless: sh`[ -e ${released} ]` }));
  });
  expect((await runLocalPlay(step, 2)).filter(({ type }) => type === 'host-failed')).toEqual([]);
});
