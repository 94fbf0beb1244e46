// Most of the time of a write is that of starting processes, and uutils makes each of them dearer.

import { expect, test } from 'vitest';
import { buildSequence } from '../../../../lib/connection/shell/sequence.ts';
import { selectWrites } from '../../../../lib/engine/ensure-steps/batch-selection.ts';
import { type AnyResource, absent, directory, file, line, sh, symlink } from '../../../../lib/index.ts';
import { noPriorChanges, probeOn, runOn } from '../../../support/resource-harness.ts';
import { type Machine, machine } from '../machine.ts';

/** Counts the processes that the resource adds to a batch: those of its checks, its stamp and its write. */
async function countProcesses(host: Machine, resource: AnyResource): Promise<number> {
  const resources = [file('/etc/first', { content: '' }), resource];
  const items = await Promise.all(
    resources.map(async (each) => ({ resource: each, state: await probeOn('dash', each, host.environment) })),
  );
  const [, write] = await selectWrites(
    { context: { session: { host: 'host' } }, prior: noPriorChanges, items },
    items[0],
  );
  const { script } = buildSequence(write.steps);

  // In a new PID namespace, the id of the newest process is their number, including the shell's.
  const counted = sh`${script}
read -r _ _ _ _ newest </proc/loadavg; printf '\n%s' "$newest"`;
  const wrap = [...(host.environment.wrap ?? []), 'unshare', '--pid', '--fork', '--mount-proc'];
  const { stdout } = await runOn('dash', counted, { ...host.environment, wrap });
  expect(await host.check(resource)).toEqual([]);
  return Number(stdout.toString().split('\n').at(-1)) - 1;
}

const cases: readonly [string, AnyResource, number][] = [
  ['a new file', file('/etc/new', { content: 'new\n' }), 12],
  ['a replaced file', file('/etc/old', { content: 'new\n' }), 16],
  ['a line', line('/etc/old', { line: 'new' }), 14],
  ['a directory', directory('/etc/new'), 8],
  ['a symlink', symlink('/etc/new', 'old'), 4],
  ['a removal', absent('/etc/old'), 9],
];

test.each(cases)('%s starts few processes', async (_, resource, limit) => {
  const host = await machine();
  await host.sh(sh`echo old >/etc/old; mkdir -p /var/lib/konverge/changes`);
  expect(await countProcesses(host, resource)).toBeLessThanOrEqual(limit);
});
