import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { refused } from '../../../lib/core/errors.ts';
import { createProbeCache } from '../../../lib/engine/prefetch/probe-cache.ts';
import { preparePlays } from '../../../lib/engine/prepare.ts';
import { runPlays } from '../../../lib/engine/schedule.ts';
import { hostSet } from '../../../lib/inventory/cluster.ts';
import { defineRole } from '../../../lib/play/define-role.ts';
import { type PlayOptions, play } from '../../../lib/play/play.ts';
import { openFakeHost } from '../../../lib/testing/fake-session.ts';
import { requireHost } from '../../../lib/testing/hosts.ts';

const hosts = ['m1', 'm2', 'm3', 'w1', 'w2'].map((name, i) => ({
  name,
  address: `192.0.2.${i + 1}`,
  groups: [],
  vars: {},
}));

/**
 * What happens, in order, when m1 to m3 go one by one: `+m1` begins, `-m1` ends, `!w1` fails. m1 does not end before the workers have begun;
 * the `slow` one takes longer than all three.
 */
async function played(failing: readonly string[], options: PlayOptions = {}, slow?: string): Promise<string> {
  const log: string[] = [];
  const role = defineRole({
    name: 'turn',
    vars: z.object({}),
    async run({ host: { name }, check }) {
      if (check) return;
      log.push(`+${name}`);
      if (name === 'm1') while (!log.includes('+w1')) await sleep(5);
      if (failing.includes(name)) throw refused('no');
      await sleep(name === slow ? 1000 : 20);
      log.push(`-${name}`);
    },
  })({});
  const plays = [
    play('turns', hostSet(hosts), [role], { ...options, oneByOne: hostSet(hosts.slice(0, 3)) }),
    play('next', hostSet(hosts), [defineRole({ name: 'next', vars: z.object({}), run: async () => {} })({})]),
  ];
  await run(await preparePlays(plays, hosts), log);
  return log.join(' ');
}

function run(plays: Parameters<typeof runPlays>[1], log: string[]): Promise<void> {
  const lost = new Set<string>();
  return runPlays(
    {
      check: false,
      forks: 5,
      inventory: hosts,
      failedHosts: lost,
      // Each role runs once.
      probeCache: { ...createProbeCache(), isWritten: () => true },
      changed: new Set(),
      abandoned: new AbortController().signal,
      throwIfInterrupted: () => undefined,
      skip: () => undefined,
      emit: (event) => event.type === 'play-start' && log.push(event.play),
      fail(host) {
        lost.add(host);
        log.push(`!${host}`);
      },
      pool: {
        open: async (name) => openFakeHost(requireHost(hosts, name), { answer: () => '' }),
        sessions: () => [],
        close: async () => {},
      },
    },
    plays,
  );
}

const turns = (log: string): string => log.replaceAll(/ .w\d/g, '');

describe('hosts that go one by one', () => {
  it('take turns, while the others work beside them', async () => {
    const log = await played([]);
    expect(turns(log)).toBe('turns +m1 -m1 +m2 -m2 +m3 -m3 next');
    expect(log).toMatch(/\+w2 .*-m1/);
  });

  it('have no turn after one that has failed; the others end their work, and the run ends', async () => {
    const log = await played(['m1']);
    expect(turns(log)).toBe('turns +m1 !m1');
    expect(log.match(/-w\d/g)).toHaveLength(2);
  });

  it('do not wait behind the others when there are fewer slots than hosts, and take no more', async () => {
    expect(await played([], { throttle: 2 }, 'w1')).toMatch(/-m1 \+m2 -m2 \+m3 -m3 \+w2 -w2 -w1 next$/);
  });

  it('have no turn after a fatal error of another host, though others of its batch still work', async () => {
    expect(turns(await played(['w1'], { anyErrorsFatal: true }, 'w2'))).toBe('turns +m1 -m1');
  });

  it('count among the hosts of the play for its share of failures, but in no batch of the others', async () => {
    expect(await played(['w1', 'w2'], { maxFailPercent: 40 })).toContain('next');
    expect(await played(['w1', 'w2'], { maxFailPercent: 39 })).not.toContain('next');
    expect(await played(['w1'], { serial: 1 })).not.toMatch(/w2|next/);
  });

  it('go on when others fail, unless any error is fatal', async () => {
    expect(turns(await played(['w1']))).toBe('turns +m1 -m1 +m2 -m2 +m3 -m3 next');
    expect(turns(await played(['w1', 'w2']))).toBe('turns +m1 -m1 +m2 -m2 +m3 -m3 next');
    expect(turns(await played(['w1', 'w2'], { anyErrorsFatal: true }))).toBe('turns +m1 -m1');
  });
});
