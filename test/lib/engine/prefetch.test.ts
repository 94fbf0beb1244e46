import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { connectLocal } from '../../../lib/connection/index.ts';
import type { Session } from '../../../lib/connection/session.ts';
import { refused } from '../../../lib/core/errors.ts';
import { createEmitter } from '../../../lib/engine/emit.ts';
import { assumedFacts } from '../../../lib/engine/offline.ts';
import { createProbeCache, type ProbeCache } from '../../../lib/engine/prefetch/probe-cache.ts';
import { preparePlays } from '../../../lib/engine/prepare.ts';
import { runPlays } from '../../../lib/engine/schedule.ts';
import type { Host, HostSet, HostView } from '../../../lib/inventory/types.ts';
import { defineRole } from '../../../lib/play/define-role.ts';
import { type Play, play } from '../../../lib/play/play.ts';
import type { Context } from '../../../lib/play/role.ts';
import type { RunEvent } from '../../../lib/report/events.ts';
import type { Probe, Resource } from '../../../lib/resources/contract.ts';
import { named } from '../../../lib/script/sections.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';

const names = ['h1', 'h2', 'h3'];
const sessions = new Map<string, Session>();
let dir: string;

beforeAll(async () => {
  for (const name of names) sessions.set(name, await connectLocal({ name, become: { method: 'none' } }));
});
afterAll(() => Promise.all([...sessions.values()].map((session) => session.close())));
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'prefetch-'));
});
afterEach(() => rmSync(dir, { recursive: true }));

const pathOn = (host: string, name: string): string => join(dir, host, name);
const content = (path: string): Probe<string> => ({
  script: sh`cat ${path} 2>/dev/null || :`,
  parse: (out) => out.toString(),
});

function text(host: string, name: string, desired: string): Resource<string> {
  const path = pathOn(host, name);
  return {
    kind: 'text',
    id: name,
    probe: content(path),
    diff: (state) => (state === desired ? [] : [{ path: 'content', from: state, to: desired }]),
    apply: async (writer) => {
      await writer.run(sh`printf %s ${desired} > ${path}`);
    },
  };
}

const role = (name: string, work: (context: Context) => Promise<void>) =>
  defineRole({ name, vars: z.object({}), run: work })({});

/** Roles that cover every way of probing: ensure, read, another host, polling and a refusal. */
const roles = [
  role('two', async ({ ensure, host: { name } }) => {
    await ensure(text(name, 'a', '1'), text(name, 'b', '2'));
    await ensure(text(name, 'c', '3'));
  }),
  role('reads', async ({ ensure, read, note, host: { name } }) => {
    const value = await read(content(pathOn(name, 'a')));
    note(`a is ${value}`);
    if (value === '1') await ensure(text(name, 'd', '4'));
  }),
  role('across', async ({ on, ensure, host: { name } }) => {
    const first = await on('h1');
    const value = await first.read(content(pathOn('h1', 'c')));
    await first.ensure(text('h1', `for-${name}`, value));
    await ensure(text(name, 'e', value));
  }),
  role('waits', async ({ read, ensure, host: { name }, check }) => {
    const isThere = async (): Promise<boolean> => (await read(content(pathOn(name, 'later')))) === 'there';
    while (!(await isThere())) {
      if (check) return;
      writeFileSync(pathOn(name, 'later'), 'there');
    }
    await ensure(text(name, 'f', 'x'));
  }),
  role('refuses', async ({ read, host: { name } }) => {
    if ((await read(content(pathOn(name, 'broken')))) !== '') throw refused('it is broken');
  }),
];

/** Runs the plays and returns their events without timings. */
async function run(
  plays: readonly Play[],
  { check = false, probeCache = createProbeCache() } = {},
): Promise<readonly unknown[]> {
  const prepared = await preparePlays(plays, hosts);
  const events: RunEvent[] = [];
  const failedHosts = new Set<string>();
  const emit = createEmitter((event) => events.push(event));
  await runPlays(
    {
      check,
      forks: 1,
      probeCache,
      inventory: hosts,
      failedHosts,
      emit,
      history: new Map(),
      abandoned: new AbortController().signal,
      throwIfInterrupted: () => undefined,
      skip: () => undefined,
      fail: (host, _, error) => {
        failedHosts.add(host);
        emit({ type: 'host-failed', host, error });
      },
      pool: {
        open(name) {
          const [host, session] = [hosts.find((candidate) => candidate.name === name), sessions.get(name)];
          if (host === undefined || session === undefined) throw new Error(`no host ${name}`);
          return Promise.resolve({ host, session, facts: assumedFacts('debian', host) });
        },
        sessions: () => [],
        close: () => Promise.resolve(),
      },
    },
    prepared,
  );
  return events.map(withoutTimings);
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

function withoutTimings(event: RunEvent): unknown {
  const { at: _, ...rest } = event;
  return { ...rest, ...('ms' in rest ? { ms: 0 } : {}), ...('trips' in rest ? { trips: 0 } : {}) };
}

const toHostSet = (chosen: readonly HostView[]): HostSet<unknown> => ({
  hosts: chosen,
  get first() {
    return toHostSet(chosen.slice(0, 1));
  },
  get rest() {
    return toHostSet(chosen.slice(1));
  },
});
const all = toHostSet(hosts);
const plays = (): readonly Play[] => [play('one', all, roles), play('two', all, roles, { serial: 1 })];

/** A cache that disables prefetching. */
const disabledCache = (): ProbeCache => ({ ...createProbeCache(), isWritten: () => true });

it.each([
  ['repeats a read', ({ read }) => read(content(pathOn('h1', 'a')))],
  ['fails', () => Promise.reject(refused('it is broken'))],
])('--check forgets the predictions of a cached pass that %s', async (_, finish) => {
  resetFiles({});
  const withHistory = (host: string): Resource<string> => {
    const resource = {
      ...text(host, 'a', '1'),
      diff: (_state, prior) => [{ path: `changed before: ${prior.changed(resource)}` }],
      explain: async (_host, changes, { earlier }) => [
        ...changes,
        ...earlier.map(({ id }) => ({ path: `after ${id}` })),
      ],
    };
    return resource;
  };
  const [own, delegated] = [withHistory('h1'), withHistory('h2')];
  const steps = [
    role('first', ({ ensure }) => ensure(text('h1', 'b', '2'))),
    role('second', async (context) => {
      await context.read(content(pathOn('h1', 'a')));
      await context.ensure(own);
      await (await context.on('h2')).ensure(delegated);
      await finish(context);
    }),
  ];

  const events = await run([play('one', all.first, steps)], { check: true });

  expect(events.filter(({ type, id }) => type === 'resource' && id === 'a').map(({ changes }) => changes)).toEqual([
    [{ path: 'changed before: false' }, { path: 'after b' }],
    [{ path: 'changed before: false' }],
  ]);
});

const scenarios: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'bare hosts': {},
  'one host has drifted': { 'h2/c': 'by hand' },
  'a host that others read has drifted': { 'h1/c': 'by hand' },
  'a role refuses one host': { 'h3/broken': 'yes' },
  'a role polls one host': { 'h2/later': '' },
};

const readFiles = (): Readonly<Record<string, string>> =>
  Object.fromEntries(
    names.flatMap((name) =>
      readdirSync(join(dir, name)).map((file) => [`${name}/${file}`, readFileSync(pathOn(name, file), 'utf8')]),
    ),
  );

function resetFiles(files: Readonly<Record<string, string>>): void {
  for (const name of names) {
    rmSync(join(dir, name), { recursive: true, force: true });
    mkdirSync(join(dir, name));
  }
  for (const [path, fileText] of Object.entries(files)) writeFileSync(join(dir, path), fileText);
}

let convergedFiles: Readonly<Record<string, string>> | undefined;
/** Puts the hosts into the state after one run of the plays. Only the first call runs them. */
async function converge(): Promise<void> {
  resetFiles(convergedFiles ?? {});
  if (convergedFiles !== undefined) return;
  await run(plays());
  convergedFiles = readFiles();
}

const trips = (): readonly number[] => names.map((name) => sessions.get(name)?.trips ?? 0);

describe('prefetching', () => {
  for (const [title, drift] of Object.entries(scenarios)) {
    for (const check of [true, false]) {
      it(`gives the same events and files as live probing: ${title}${check ? ', --check' : ''}`, async () => {
        if (title === 'bare hosts') resetFiles({});
        else await converge();
        const before = { ...readFiles(), ...drift };
        resetFiles(before);
        const live = await run(plays(), { check, probeCache: disabledCache() });
        const after = readFiles();
        resetFiles(before);
        const prefetched = await run(plays(), { check });
        expect(prefetched).toEqual(live);
        expect(readFiles()).toEqual(after);
      });
    }
  }

  it('leaves out the plays after one with endsPrefetch, and then probes them together', async () => {
    resetFiles({ 'h2/broken': 'yes' });
    const later = ['a', 'b', 'c'].map((file) =>
      role(file, ({ read, host }) => read({ script: sh`touch ${pathOn(host.name, file)}`, parse: () => undefined })),
    );
    const before = trips();
    await run([
      play('check', all, roles.slice(-1), { endsPrefetch: true }),
      ...later.map((step) => play(step.role, all, [step])),
    ]);
    expect(Object.keys(readFiles())).toEqual(['h1/a', 'h1/b', 'h1/c', 'h2/broken', 'h3/a', 'h3/b', 'h3/c']);
    expect(Number(trips()[0]) - Number(before[0])).toBe(2);
  });

  it('takes one round trip per level of dependent probes, regardless of the number of roles', async () => {
    await converge();
    const before = trips();
    expect(JSON.stringify(await run(plays()))).not.toContain('"changed"');
    // Each host needs two; the other hosts send three more to h1.
    expect(trips().map((now, i) => now - (before[i] ?? 0))).toEqual([5, 2, 2]);
  });
});

describe('an external change during a run', () => {
  it('is reported correctly, because a resource is probed again before an apply', async () => {
    await converge();
    writeFileSync(pathOn('h1', 'b'), 'drifted');
    const externalEdit = role('by-hand', async ({ check, host: { name } }) => {
      if (!check && existsSync(pathOn(name, 'a'))) writeFileSync(pathOn(name, 'b'), 'later');
    });
    const events = await run([play('one', all.first, [externalEdit, ...roles])]);
    expect(events).toContainEqual(
      expect.objectContaining({ id: 'b', status: 'changed', changes: [{ path: 'content', from: 'later', to: '2' }] }),
    );
  });

  it('is found by the next run if the prefetched state was up to date', async () => {
    await converge();
    const externalEdit = role('by-hand', async ({ check, host: { name } }) => {
      if (!check) writeFileSync(pathOn(name, 'b'), 'later');
    });
    const events = await run([play('one', all.first, [externalEdit, ...roles])]);
    expect(JSON.stringify(events)).not.toContain('"changed"');
    expect(readFileSync(pathOn('h1', 'b'), 'utf8')).toBe('later');
    expect(JSON.stringify(await run(plays()))).toContain('"changed"');
  });
});

describe('a role that reads nothing about its host', () => {
  it('is run for the prefetch of the first host only, and every host is probed in one round trip', async () => {
    resetFiles({ 'h1/a': '1', 'h1/b': '2' });
    let runs = 0;
    const common = role('common', async ({ ensure }) => {
      runs += 1;
      await ensure(text('h1', 'a', '1'));
      await ensure(text('h1', 'b', '2'));
    });
    const before = trips();
    await run([play('one', all, [common])]);
    // Once offline, once for the prefetch, and once for each host.
    expect(runs).toBe(2 + names.length);
    expect(trips()).toEqual(before.map((count) => count + 1));
  });

  it('acts on its current resources if they differ from the prefetched ones', async () => {
    resetFiles({ 'h1/a': '1' });
    const settings = { name: 'a' };
    const common = role('common', async ({ ensure }) => {
      await ensure(text('h1', settings.name, '1'));
    });
    const probeCache = createProbeCache();
    const fetch: ProbeCache['fetch'] = (target, ...rest) => {
      if (target.host.name === 'h3') settings.name = 'b';
      return probeCache.fetch(target, ...rest);
    };
    const events = await run([play('one', all, [common])], { check: true, probeCache: { ...probeCache, fetch } });
    expect(events).toContainEqual(expect.objectContaining({ host: 'h3', id: 'b', status: 'would-change' }));
  });

  it('is told apart from one whose probes depend on the host', async () => {
    resetFiles(Object.fromEntries(names.map((name) => [`${name}/a`, '1'])));
    const own = role('own', async ({ ensure, facts }) => {
      await ensure(text(facts.hostname, 'a', '1'));
    });
    const before = trips();
    await run([play('one', all, [own])]);
    expect(trips()).toEqual(before.map((count) => count + 1));
  });
});

describe('a probe that hangs', () => {
  /** Returns the events of a check in which the round trips to h1 time out after half a second, and its timeouts. */
  async function runWithShortLimit(steps: typeof roles) {
    const session = await connectLocal({ name: 'h1', become: { method: 'none' } });
    const original = sessions.get('h1') ?? session;
    const send = session.run.bind(session);
    session.run = (scripts, options) => send(scripts, { ...options, timeoutMs: 500 });
    sessions.set('h1', session);
    onTestFinished(() => {
      sessions.set('h1', original);
      return session.close();
    });

    const timeouts: string[] = [];
    const probeCache = createProbeCache((host) => timeouts.push(host));
    const events = await run([play('one', all.first, steps), play('two', all.first, steps)], {
      check: true,
      probeCache,
    });
    return { timeouts, events, failures: events.filter(({ type }) => type === 'host-failed') };
  }

  const hang = (): Script => sh`echo started >>${join(dir, 'starts')}; sleep 600`;
  const reading = () => role('reads', async ({ read }) => read({ script: named('stuck', hang()), parse() {} }));
  const ensuring = () =>
    role('ensures', async ({ ensure }) => {
      await ensure({ ...text('h1', 'a', '1'), probe: { script: hang(), parse: String } });
    });

  it.each([
    [reading, 'the probe stuck'],
    [ensuring, 'the state of text a'],
  ])('is announced, is repeated only once, and is named by the error (%#)', async (createRole, what) => {
    const { timeouts, failures } = await runWithShortLimit([createRole()]);

    expect(timeouts).toEqual(['h1']);
    expect(readFileSync(join(dir, 'starts'), 'utf8')).toBe('started\n'.repeat(2));
    expect(failures).toMatchObject([
      { error: { message: `h1: command timed out after 0.5 s, waiting for ${what}`, details: { touched: false } } },
    ]);
  });

  it('does not fail the host if only the prefetch runs it', async () => {
    const marker = join(dir, 'ready');
    const script = sh`[ -e ${marker} ] || { touch ${marker}; sleep 600; }`;
    const { timeouts, failures } = await runWithShortLimit([
      role('later', async ({ read }) => read({ script, parse() {} })),
    ]);

    expect({ timeouts, failures }).toEqual({ timeouts: ['h1'], failures: [] });
  });

  it('does not reach a later role that catches the errors of its own probe', async () => {
    const marker = join(dir, 'ready');
    const script = sh`[ -e ${marker} ] || { touch ${marker}; sleep 600; }`;
    const { events } = await runWithShortLimit([
      role('slow', async ({ read }) => read({ script, parse() {} })),
      role('catches', async ({ read, note }) => {
        note(await read({ script: sh`printf answered`, parse: String }).catch(() => 'no answer'));
      }),
    ]);

    const notes = events.filter(({ type }) => type === 'note');
    expect(new Set(notes.map((note) => note.text))).toEqual(new Set(['answered']));
  });
});
