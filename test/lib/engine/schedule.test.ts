import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { refused, refusedForFindings } from '../../../lib/core/errors.ts';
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
 * Runs m1 to m3 one by one and returns the log: `+m1` starts, `-m1` ends, `!w1` fails. m1 waits until the workers have
 * started, and the `slow` host outlasts m1 to m3.
 */
async function runAndLog(failing: readonly string[], options: PlayOptions = {}, slow?: string): Promise<string> {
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

function run(plays: Parameters<typeof runPlays>[1], log: string[]): Promise<unknown> {
  const failedHosts = new Set<string>();
  return runPlays(
    {
      check: false,
      forks: 5,
      inventory: hosts,
      failedHosts,
      // Disables prefetching, so that each role runs once.
      probeCache: { ...createProbeCache(), isWritten: () => true },
      history: new Map(),
      abandoned: new AbortController().signal,
      throwIfInterrupted: () => undefined,
      skip: () => undefined,
      emit: (event) => event.type === 'play-start' && log.push(event.play),
      fail(host) {
        failedHosts.add(host);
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

const withoutWorkers = (log: string): string => log.replaceAll(/ .w\d/g, '');

describe('oneByOne hosts', () => {
  it('run in sequence, concurrently with the other hosts', async () => {
    const log = await runAndLog([]);
    expect(withoutWorkers(log)).toBe('turns +m1 -m1 +m2 -m2 +m3 -m3 next');
    expect(log).toMatch(/\+w2 .*-m1/);
  });

  it('stop after one of them fails, while the other hosts finish the play', async () => {
    const log = await runAndLog(['m1']);
    expect(withoutWorkers(log)).toBe('turns +m1 !m1');
    expect(log.match(/-w\d/g)).toHaveLength(2);
  });

  it('hold exactly one slot when there are fewer slots than hosts', async () => {
    expect(await runAndLog([], { throttle: 2 }, 'w1')).toMatch(/-m1 \+m2 -m2 \+m3 -m3 \+w2 -w2 -w1 next$/);
  });

  it('stop after a fatal error on another host, even while its batch is still running', async () => {
    expect(withoutWorkers(await runAndLog(['w1'], { anyErrorsFatal: true }, 'w2'))).toBe('turns +m1 -m1');
  });

  it('count towards maxFailPercent, unless the other hosts run in batches', async () => {
    expect(await runAndLog(['w1', 'w2'], { maxFailPercent: 40 })).toContain('next');
    expect(await runAndLog(['w1', 'w2'], { maxFailPercent: 39 })).not.toContain('next');
    expect(await runAndLog(['w1'], { serial: 1 })).not.toMatch(/w2|next/);
  });

  it('continue when other hosts fail, unless anyErrorsFatal is set', async () => {
    expect(withoutWorkers(await runAndLog(['w1']))).toBe('turns +m1 -m1 +m2 -m2 +m3 -m3 next');
    expect(withoutWorkers(await runAndLog(['w1', 'w2']))).toBe('turns +m1 -m1 +m2 -m2 +m3 -m3 next');
    expect(withoutWorkers(await runAndLog(['w1', 'w2'], { anyErrorsFatal: true }))).toBe('turns +m1 -m1');
  });
});

it.each([
  ['another host fails in its place', ['w1', 'w1'], [], ['!w1'], true],
  ['both fail if both have findings', ['w1', undefined], [], ['!m1', '!w1'], false],
  ['a host outside the play fails the reporter', ['other'], [], ['!m1'], false],
  ['a host that fails by itself fails once', ['w1'], ['w1'], ['!w1'], true],
])('findings about other hosts: %s', async (_, blamed, failing: readonly string[], expected, continues) => {
  const log: string[] = [];
  const step = (name: string, act: (host: string) => void) =>
    defineRole({ name, vars: z.object({}), run: async ({ host, check }) => (check ? undefined : act(host.name)) })({});
  const find = step('find', (name) => {
    if (name === 'm1') throw refusedForFindings(blamed.map((host) => ({ host, message: 'broken' })));
    if (failing.includes(name)) throw refused('no');
  });
  const next = step('next', (name) => log.push(`next-${name}`));
  await run(await preparePlays([play('check', hostSet(hosts), [find, next])], hosts), log);
  expect(log.filter((line) => line.startsWith('!'))).toEqual(expected);
  expect(log.includes('next-m1')).toBe(continues);
});
