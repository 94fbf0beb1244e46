import { expect, test } from 'vitest';
import { upgradeRoleVars } from '../../../../cluster/features/upgrade/index.ts';
import { isWorker, workerPlays } from '../../../../entries/cluster.ts';
import { hostSet } from '../../../../lib/index.ts';
import { splitIntoBatches } from '../../../../lib/select/batches.ts';
import { loadFixture, loadProblems } from '../../../support/inventory.ts';

const zones = ['a', 'b', 'a', 'a', 'b'];

function fixture(drain: string, lastVars?: Readonly<Record<string, unknown>>) {
  const workers = zones.map((zone, i) => {
    const vars = (i === zones.length - 1 ? lastVars : undefined) ?? { node: { labels: { zone } } };
    return [`w${i + 1}`, { address: `192.168.10.${i + 21}`, vars }] as const;
  });
  return {
    files: { 'all.yaml': `versions: { kubernetes: '1.34.3' }\ndrain: ${drain}` },
    hosts: { cp: { address: '192.168.10.11' }, ...Object.fromEntries(workers) },
    groups: { controlPlane: ['cp'], workers: workers.map(([name]) => name) },
  };
}

test.each([
  ['{}', ['w1', 'w2', 'w3', 'w4', 'w5']],
  ['{ batch: 2 }', ['w1 w2', 'w3 w4', 'w5']],
  ["{ batch: '60%' }", ['w1 w2 w3', 'w4 w5']],
  ['{ batchLabel: zone }', ['w1 w3 w4', 'w2 w5']],
  ['{ batchLabel: zone, batch: 2 }', ['w1 w3', 'w4', 'w2 w5']],
])('drain: %s gives the batches %j', async (drain, expected) => {
  const { hosts } = await loadFixture(fixture(drain));
  const plays = workerPlays('Work', hostSet(hosts.filter(isWorker)), []);
  const batches = plays.flatMap((play) => splitIntoBatches(play.hosts, play.options.serial));
  expect(batches.map((batch) => batch.map(({ name }) => name).join(' '))).toEqual(expected);
  expect(new Set(plays.map(({ title }) => title)).size).toBe(plays.length);

  // Only the batches of a label may drain replicas of one workload together.
  const { nodeDrained } = upgradeRoleVars(() => expect.unreachable(), hosts);
  const together = new Set(hosts.flatMap((host) => nodeDrained(host).batchNodes?.join(' ') ?? []));
  expect(together).toEqual(new Set(drain.includes('batchLabel') ? expected : []));
});

test.each([
  ['{}', true],
  ['{ workloadSeconds: 0 }', undefined],
  ['{ workloadSeconds: 8 }', true],
  ['{ workloadSeconds: 8, pauseSeconds: 0 }', true],
  ['{ pauseSeconds: 1 }', true],
])('drain: %s sets the gate of upgrade and patch to %s', async (drain, gate) => {
  const { hosts } = await loadFixture(fixture(drain));
  const { nodeDrained, osPatch } = upgradeRoleVars(() => expect.unreachable(), hosts);
  expect(new Set(hosts.flatMap((host) => [nodeDrained(host).gate, osPatch(host).gate]))).toEqual(new Set([gate]));
});

test.each([
  ['{ batch: 0 }', undefined, /drain\.batch: .*too small/],
  ["{ batch: '0%' }", undefined, /drain\.batch: .*percentage/],
  ["{ batch: '101%' }", undefined, /drain\.batch: .*percentage/],
  ['{ batch: 1.5 }', undefined, /drain\.batch/],
  ['{ batchLabel: zone }', { node: { labels: { zone: null } } }, /no label zone/],
  ['{ batchLabel: constructor }', undefined, /no label constructor/],
  ['{ batch: 2 }', { drain: { batch: 3 } }, /same value/],
])('drain: %s with %j on one worker is refused', async (drain, vars, message) => {
  expect((await loadProblems(fixture(drain, vars))).join('\n')).toMatch(message);
});
