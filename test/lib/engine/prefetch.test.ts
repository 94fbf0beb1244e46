import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { connectLocal } from '../../../lib/connection/index.ts';
import type { Session } from '../../../lib/connection/session.ts';
import { refused } from '../../../lib/core/errors.ts';
import { assumedFacts } from '../../../lib/engine/offline.ts';
import { createProbeCache, type ProbeCache } from '../../../lib/engine/prefetch/probe-cache.ts';
import { preparePlays } from '../../../lib/engine/prepare.ts';
import { createEmitter } from '../../../lib/engine/emit.ts';
import { runPlays } from '../../../lib/engine/schedule.ts';
import type { Host, HostSet, HostView } from '../../../lib/inventory/types.ts';
import { defineRole } from '../../../lib/play/define-role.ts';
import { type Play, play } from '../../../lib/play/play.ts';
import type { Context } from '../../../lib/play/role.ts';
import type { RunEvent } from '../../../lib/report/events.ts';
import type { Probe, Resource } from '../../../lib/resources/contract.ts';
import { sh } from '../../../lib/script/sh.ts';

const names = ['h1', 'h2', 'h3'];
const sessions = new Map<string, Session>();
let dir: string;

beforeAll(async () => {
  for (const name of names) sessions.set(name, await connectLocal({ name, become: { method: 'none' } }));
});
afterAll(() => Promise.all([...sessions.values()].map((session) => session.close())));
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'foresee-'));
});
afterEach(() => rmSync(dir, { recursive: true }));

const at = (host: string, name: string): string => join(dir, host, name);
const content = (path: string): Probe<string> => ({
  script: sh`cat ${path} 2>/dev/null || :`,
  parse: (out) => out.toString(),
});

function text(host: string, name: string, wished: string): Resource<string> {
  const path = at(host, name);
  return {
    kind: 'text',
    id: name,
    probe: content(path),
    diff: (state) => (state === wished ? [] : [{ path: 'content', from: state, to: wished }]),
    apply: async (writer) => void (await writer.run(sh`printf %s ${wished} > ${path}`)),
  };
}

const role = (name: string, work: (context: Context) => Promise<void>) =>
  defineRole({ name, vars: z.object({}), run: work })({});

/** Roles that ask in every way there is. */
const roles = [
  role('two', async ({ ensure, host: { name } }) => {
    await ensure(text(name, 'a', '1'), text(name, 'b', '2'));
    await ensure(text(name, 'c', '3'));
  }),
  role('reads', async ({ ensure, read, note, host: { name } }) => {
    const found = await read(content(at(name, 'a')));
    note(`a is ${found}`);
    if (found === '1') await ensure(text(name, 'd', '4'));
  }),
  role('across', async ({ on, ensure, host: { name } }) => {
    const first = await on('h1');
    const found = await first.read(content(at('h1', 'c')));
    await first.ensure(text('h1', `for-${name}`, found));
    await ensure(text(name, 'e', found));
  }),
  role('waits', async ({ read, ensure, host: { name }, check }) => {
    const isThere = async (): Promise<boolean> => (await read(content(at(name, 'later')))) === 'there';
    while (!(await isThere())) {
      if (check) return;
      writeFileSync(at(name, 'later'), 'there');
    }
    await ensure(text(name, 'f', 'x'));
  }),
  role('refuses', async ({ read, host: { name } }) => {
    if ((await read(content(at(name, 'broken')))) !== '') throw refused('it is broken');
  }),
];

/** What was said, without times. */
async function run(
  plays: readonly Play[],
  { check = false, memory = createProbeCache() } = {},
): Promise<readonly unknown[]> {
  const prepared = await preparePlays(plays, hosts);
  const events: RunEvent[] = [];
  const lost = new Set<string>();
  const say = createEmitter((event) => events.push(event));
  await runPlays(
    {
      check,
      forks: 1,
      probeCache: memory,
      inventory: hosts,
      failedHosts: lost,
      emit: say,
      changed: new Set(),
      abandoned: new AbortController().signal,
      throwIfInterrupted: () => undefined,
      skip: () => undefined,
      fail: (host, _, error) => {
        lost.add(host);
        say({ type: 'host-failed', host, error });
      },
      pool: {
        open(name) {
          const [host, session] = [hosts.find((each) => each.name === name), sessions.get(name)];
          if (host === undefined || session === undefined) throw new Error(`no host ${name}`);
          return Promise.resolve({ host, session, facts: assumedFacts('debian', host) });
        },
        sessions: () => [],
        close: () => Promise.resolve(),
      },
    },
    prepared,
  );
  return events.map(timeless);
}

const hosts: readonly Host[] = names.map((name, i) => ({
  name,
  address: `192.0.2.${i + 1}`,
  groups: [],
  vars: {},
  local: true,
  become: { method: 'none' },
  ssh: {},
}));

function timeless(event: RunEvent): unknown {
  const { at: _, ...rest } = event;
  return { ...rest, ...('ms' in rest ? { ms: 0 } : {}), ...('trips' in rest ? { trips: 0 } : {}) };
}

const setOf = (chosen: readonly HostView[]): HostSet<unknown> => ({
  hosts: chosen,
  get first() {
    return setOf(chosen.slice(0, 1));
  },
  get rest() {
    return setOf(chosen.slice(1));
  },
});
const all = setOf(hosts);
const plays = (): readonly Play[] => [play('one', all, roles), play('two', all, roles, { serial: 1 })];

/** The run as it is when nothing is ever remembered. */
const forgetful = (): ProbeCache => ({ ...createProbeCache(), isWritten: () => true });

const states: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'bare hosts': {},
  'one host that differs': { 'h2/c': 'by hand' },
  'one that another host reads': { 'h1/c': 'by hand' },
  'one that a role refuses': { 'h3/broken': 'yes' },
  'one that is waited for': { 'h2/later': '' },
};

const filesNow = (): Readonly<Record<string, string>> =>
  Object.fromEntries(
    names.flatMap((name) =>
      readdirSync(join(dir, name)).map((file) => [`${name}/${file}`, readFileSync(at(name, file), 'utf8')]),
    ),
  );

function lay(files: Readonly<Record<string, string>>): void {
  for (const name of names) {
    rmSync(join(dir, name), { recursive: true, force: true });
    mkdirSync(join(dir, name));
  }
  for (const [path, said] of Object.entries(files)) writeFileSync(join(dir, path), said);
}

const trips = (): readonly number[] => names.map((name) => sessions.get(name)?.trips ?? 0);

describe('a host that is asked beforehand', () => {
  for (const [title, damage] of Object.entries(states)) {
    for (const check of [true, false]) {
      it(`tells and does the same as one that is asked role by role: ${title}${check ? ', --check' : ''}`, async () => {
        lay({});
        if (title !== 'bare hosts') await run(plays());
        const before = { ...filesNow(), ...damage };
        lay(before);
        const asked = await run(plays(), { check, memory: forgetful() });
        const after = filesNow();
        lay(before);
        const foreseen = await run(plays(), { check });
        expect(foreseen).toEqual(asked);
        expect(filesNow()).toEqual(after);
      });
    }
  }

  it('costs as many round trips as its answers hang on each other, however many roles there are', async () => {
    lay({});
    await run(plays());
    const before = trips();
    expect(JSON.stringify(await run(plays()))).not.toContain('"changed"');
    // Two for itself; the others ask the first host about two more things.
    expect(trips().map((now, i) => now - (before[i] ?? 0))).toEqual([5, 2, 2]);
  });
});

describe('what changes by hand in the middle of a run', () => {
  it('is never overwritten unseen: before a change everything is asked again', async () => {
    lay({});
    await run(plays());
    writeFileSync(at('h1', 'b'), 'drifted');
    const byHand = role('by-hand', async ({ check, host: { name } }) => {
      if (!check && existsSync(at(name, 'a'))) writeFileSync(at(name, 'b'), 'later');
    });
    const events = await run([play('one', all.first, [byHand, ...roles])]);
    expect(events).toContainEqual(
      expect.objectContaining({ id: 'b', status: 'changed', changes: [{ path: 'content', from: 'later', to: '2' }] }),
    );
  });

  it('is found by the next run where it was asked before and as wished', async () => {
    lay({});
    await run(plays());
    const byHand = role('by-hand', async ({ check, host: { name } }) => {
      if (!check) writeFileSync(at(name, 'b'), 'later');
    });
    const events = await run([play('one', all.first, [byHand, ...roles])]);
    expect(JSON.stringify(events)).not.toContain('"changed"');
    expect(readFileSync(at('h1', 'b'), 'utf8')).toBe('later');
    expect(JSON.stringify(await run(plays()))).toContain('"changed"');
  });
});
