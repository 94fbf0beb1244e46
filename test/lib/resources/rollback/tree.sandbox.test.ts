import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { sh, type TreeOptions, tasks, tree, waitFor, withRollback } from '../../../../lib/index.ts';
import type { Script } from '../../../../lib/script/sh.ts';
import { runLocalPlay } from '../../../support/local-play.ts';
import { runOn, tempDir } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

const before = sh`mkdir -p /etc/real/css /etc/real/uploads /etc/real/old /etc/real/was-directory && cd /etc/real
echo 1 >index; echo 1 >css/a; echo 1 >old/a; echo 1 >was-file; echo 1 >was-directory/a; echo 1 >uploads/first`;
const list = sh`cd /etc && find real fresh -printf '%p %y %m %u\n' 2>/dev/null | sort; grep -r '' real | sort`;

/** Returns the error, and the files before and after a rollback. The application runs `meanwhile` during the check. */
async function rollBack(path: string, names: readonly string[], options: Partial<TreeOptions>, meanwhile = sh`:`) {
  const from = await tempDir();
  for (const name of names) {
    mkdirSync(dirname(join(from, name)), { recursive: true });
    writeFileSync(join(from, name), '2\n');
  }
  const box = await sandbox();
  const output = async (script: Script) => (await runOn('dash', script, box.environment)).stdout.toString();
  await output(sh`${before}; ln -s real /etc/link`);
  const found = await output(list);

  const until = sh`! grep -qs 2 ${path}/index || { ${meanwhile}; }; false`;
  const fails = waitFor('the site works', { until, seconds: 0, fix: 'none' });
  const role = tasks('site', ({ ensure }) => ensure(withRollback(tree(path, { from, ...options }), fails)));
  const events = await runLocalPlay(role, 1, () => box.environment);
  const errors = events.flatMap((event) => (event.type === 'host-failed' ? [event.error.message] : []));
  return { errors, found, left: await output(list), output };
}

const names = ['index', 'css/a', 'css/b', 'js/deep/a'];

describe.each(['/etc/real', '/etc/link'])('a rollback of a tree at %s', (path) => {
  test('restores what it has pruned or replaced with another type', async () => {
    const { errors, found, left } = await rollBack(path, [...names, 'was-file/a', 'was-directory'], { prune: true });
    expect(errors).toEqual([expect.stringMatching(/rolled back tree/)]);
    expect(left).toBe(found);
  });

  test('restores the owner and mode of its directories', async () => {
    const { errors, found, left } = await rollBack(path, names, { owner: 'daemon', directoryMode: 0o700 });
    expect(errors).toEqual([expect.stringMatching(/rolled back tree/)]);
    expect(left).toBe(found);
  });

  test('keeps the files that the application has written meanwhile', async () => {
    const writes = sh`echo new >/etc/real/uploads/second; echo new >/etc/real/js/log`;
    const { errors, output } = await rollBack(path, names, { prune: true, exclude: ['uploads'] }, writes);
    expect(errors).toEqual([expect.stringMatching(/rolled back tree/)]);
    expect(await output(sh`cd /etc/real; echo $(cat index old/a uploads/second; ls js)`)).toBe('1 1 new log\n');
  });
});

test('a rollback of a new tree removes its directory', async () => {
  const { errors, found, left } = await rollBack('/etc/fresh', names, {});
  expect(errors).toEqual([expect.stringMatching(/rolled back tree/)]);
  expect(left).toBe(found);
});
