import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { interrupted, KonvergeError, refused } from '../../../lib/core/errors.ts';
import { type EnsureContext, ensureAll } from '../../../lib/engine/ensure.ts';
import { command } from '../../../lib/resources/command.ts';
import type { AnyResource, Resource, Writer } from '../../../lib/resources/contract.ts';
import { precondition } from '../../../lib/resources/precondition.ts';
import { waitFor } from '../../../lib/resources/wait-for.ts';
import { sh } from '../../../lib/script/sh.ts';
import { type ShellSession, shellSession } from '../../support/shell-session.ts';

let dir: string;
let session: ShellSession;
let reports: string[];

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'ensure-'));
  session = shellSession();
  reports = [];
});
afterEach(() => rmSync(dir, { recursive: true }));

const context = (overrides: Partial<EnsureContext> = {}): EnsureContext => ({
  session,
  check: false,
  probe: (scripts) => session.run(scripts, { repeatable: true }),
  beforeApply: () => Promise.resolve(),
  afterApply: () => undefined,
  changed: new Set(),
  throwIfInterrupted: () => undefined,
  assertPlanned: () => undefined,
  report: (resource, status) => reports.push(`${resource.id} ${status}`),
  reportOutput: () => undefined,
  ...overrides,
});

/** A resource for a file with this content. */
function text(
  name: string,
  desired: string,
  overrides: Partial<Resource<string, string>> = {},
): Resource<string, string> {
  const path = join(dir, name);
  return {
    kind: 'text',
    id: name,
    probe: { script: sh`cat ${path} 2>/dev/null || :`, parse: (out) => out.toString() },
    diff: (state) => (state === desired ? [] : [{ path: 'content', from: state, to: desired }]),
    apply: async (host) => {
      await host.run(sh`printf %s ${desired} > ${path}`);
      return desired;
    },
    ...overrides,
  };
}

const read = (name: string): string => readFileSync(join(dir, name), 'utf8');

describe('ensure', () => {
  it('takes one round trip when all resources are up to date', async () => {
    writeFileSync(join(dir, 'a'), '1');
    writeFileSync(join(dir, 'b'), '2');
    const outcomes = await ensureAll(context(), [text('a', '1'), text('b', '2')]);
    expect(session.trips).toBe(1);
    expect(outcomes.map((outcome) => outcome.status)).toEqual(['ok', 'ok']);
  });

  it('takes 1 + k round trips for k changes and returns the result of each apply', async () => {
    writeFileSync(join(dir, 'b'), '2');
    const outcomes = await ensureAll(context(), [text('a', '1'), text('b', '2'), text('c', '3')]);
    expect(session.trips).toBe(3);
    expect(outcomes).toEqual([
      { status: 'changed', out: '1' },
      { status: 'ok', out: undefined },
      { status: 'changed', out: '3' },
    ]);
    expect(reports).toEqual(['a changed', 'b ok', 'c changed']);
  });

  it('changes nothing with --check and predicts the changes of the real run', async () => {
    const resources = [text('a', '1'), text('b', '2')];
    await ensureAll(context({ check: true }), resources);
    expect(existsSync(join(dir, 'a'))).toBe(false);
    expect(session.trips).toBe(1);
    const predicted = reports.map((line) => line.replace('would-change', 'changed'));
    reports = [];
    await ensureAll(context(), resources);
    expect(reports).toEqual(predicted);
  });

  it.each([
    { notifies: false, check: false, reported: 'changed', status: 'ok' },
    { notifies: false, check: true, reported: 'would-change', status: 'ok' },
    { notifies: true, check: false, reported: 'changed', status: 'changed' },
  ])('returns $status for a detail that is $reported, with notifies: $notifies', async (each) => {
    const mark = text('a', '1', {
      probe: { ...text('a', '1').probe, notifies: () => each.notifies },
      diff: (state) => (state === '1' ? [] : [{ path: 'mark', isDetail: true }]),
    });
    const [outcome] = await ensureAll(context({ check: each.check }), [mark]);
    expect(outcome?.status).toBe(each.status);
    expect(reports).toEqual([`a ${each.reported}`]);
    expect(existsSync(join(dir, 'a'))).toBe(!each.check);
  });

  it('probes a resource again if the one before it has turned out to be up to date', async () => {
    writeFileSync(join(dir, 'c'), '3');
    const changesAll = text('a', '1', {
      async apply(host) {
        await host.run(sh`cd ${dir} && printf 1 >a && printf 2 >b && printf other >c`);
        return '1';
      },
    });
    await ensureAll(context(), [changesAll, text('b', '2'), text('c', '3')]);
    expect(reports).toEqual(['a changed', 'b ok', 'c changed']);
    expect(read('c')).toBe('3');
  });

  it('probes a resource again after an earlier apply', async () => {
    writeFileSync(join(dir, 'b'), '2');
    const clobbering = text('a', '1', {
      apply: async (host) => {
        await host.run(sh`printf 1 > ${join(dir, 'a')}; printf broken > ${join(dir, 'b')}`);
        return '';
      },
    });
    await ensureAll(context(), [clobbering, text('b', '2')]);
    expect(read('b')).toBe('2');
    expect(reports).toEqual(['a changed', 'b changed']);
  });

  it('passes predicted changes to later resources with --check', async () => {
    const conf = text('conf', 'x');
    const service = text('svc', 'up', {
      diff: (state, prior) => (state === 'up' && !prior.changed(conf) ? [] : [{ path: 'restart', to: 'now' }]),
    });
    writeFileSync(join(dir, 'svc'), 'up');
    await ensureAll(context({ check: true }), [conf, service]);
    expect(reports).toEqual(['conf would-change', 'svc would-change']);
  });

  it('points to a crash loop when the condition of a wait holds only once', async () => {
    const calls = join(dir, 'calls');
    const until = sh`echo >>${calls}; [ "$(wc -l <${calls})" -eq 2 ]`;
    const wait = waitFor('the pod is Ready', { until, seconds: 5, fix: 'start it' });
    await expect(ensureAll(context(), [wait])).rejects.toMatchObject({
      code: 'DidNotConverge',
      message: 'the condition held only for a moment: the pod is Ready',
      details: { fix: expect.stringContaining('keeps crashing') },
    });
  });

  it('throws DidNotConverge when the diff is not empty after apply', async () => {
    const noOp = text('a', '1', { apply: () => Promise.resolve('') });
    await expect(ensureAll(context(), [noOp])).rejects.toMatchObject({
      code: 'DidNotConverge',
      message: expect.stringMatching(/content +→ 1$/),
    });
  });

  it('reports the output of a command whose `unless` check still fails', async () => {
    const idle = command('idle', { run: sh`echo nothing to do`, unless: sh`false` });
    await expect(ensureAll(context(), [idle])).rejects.toMatchObject({
      code: 'DidNotConverge',
      message: expect.stringContaining('`unless` check still fails'),
      details: { said: 'nothing to do', touched: true },
    });
  });

  it('throws ProbeFailed with the output of the probe', async () => {
    const bad: AnyResource = text('a', '1', { probe: { script: sh`echo no >&2; exit 3`, parse: String } });
    const error = await ensureAll(context(), [bad]).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(KonvergeError);
    expect(error).toMatchObject({ code: 'ProbeFailed', details: { said: 'no', touched: false } });
  });

  it('reports the output and marks the host as touched when an apply fails', async () => {
    const failing = text('a', '1', {
      apply: async (host) => {
        await host.run(sh`echo no space >&2; exit 28`, { what: 'write a' });
        return '';
      },
    });
    await expect(ensureAll(context(), [failing])).rejects.toMatchObject({
      code: 'CommandFailed',
      details: { said: 'no space', touched: true, place: { resource: 'text a' } },
    });
  });

  it('does not repeat an apply that completed before the connection was lost', async () => {
    let runs = 0;
    const counted = text('a', '1', {
      apply: async (host) => {
        runs += 1;
        session.cut = 'after';
        await host.run(sh`printf 1 > ${join(dir, 'a')}`);
        return '';
      },
    });
    const [outcome] = await ensureAll(context(), [counted]);
    expect(outcome?.status).toBe('changed');
    expect(() => outcome?.out).toThrow('may have run');
    expect(runs).toBe(1);
    expect(reports).toEqual(['a changed']);
  });

  it('retries once an apply that the lost connection prevented', async () => {
    let runs = 0;
    const counted = text('a', '1', {
      apply: async (host) => {
        runs += 1;
        if (runs === 1) session.cut = 'before';
        await host.run(sh`printf 1 > ${join(dir, 'a')}`);
        return '';
      },
    });
    await ensureAll(context(), [counted]);
    expect(runs).toBe(2);
    expect(read('a')).toBe('1');
  });

  it.each([true, false])('changes nothing if a later resource refuses (--check: %s)', async (check) => {
    const strict = text('b', '2', {
      refuse: (state) => (state === 'theirs' ? refused('the file is unmanaged') : undefined),
    });
    writeFileSync(join(dir, 'b'), 'theirs');
    await expect(ensureAll(context({ check }), [text('a', '1'), strict])).rejects.toMatchObject({
      message: 'the file is unmanaged',
      details: { touched: false, place: { resource: 'text b' } },
    });
    expect(reports).toEqual(['b failed']);
    expect(existsSync(join(dir, 'a'))).toBe(false);
  });

  it('evaluates a refusal again after a change', async () => {
    const strict = precondition('strict', 's', {
      probe: { script: sh`cat ${join(dir, 'a')} 2>/dev/null; :`, parse: String },
      refuse: (state) => (state === 'new' ? refused('precondition failed') : undefined),
    });
    await expect(ensureAll(context(), [text('a', 'new'), strict, text('b', '2')])).rejects.toThrow(
      'precondition failed',
    );
    expect(reports).toEqual(['a changed', 's failed']);
    expect(existsSync(join(dir, 'b'))).toBe(false);
  });

  it('never counts a wait as a change, and does not wait with --check', async () => {
    const gate = text('g', 'open', { effect: 'wait' });
    await ensureAll(context({ check: true }), [gate]);
    expect(existsSync(join(dir, 'g'))).toBe(false);
    await ensureAll(context(), [gate]);
    expect(reports).toEqual(['g ok', 'g ok']);
    expect(read('g')).toBe('open');
  });

  it('applies a resource whatever the names of its parameters', async () => {
    const apply = async (host: Writer, changes: string) => {
      await host.run(sh`printf %s1 ${changes} > ${join(dir, 'a')}`);
      return changes;
    };
    await ensureAll(context(), [text('a', '1', { apply })]);
    expect(reports).toEqual(['a changed']);
  });

  it('does not probe a wait with --check', async () => {
    const unknown = { ...text('g', 'open', { effect: 'wait' }), probe: { script: sh`exit 1`, parse: String } };
    await ensureAll(context({ check: true }), [text('a', '1'), unknown, text('b', '2')]);
    expect(reports).toEqual(['a would-change', 'g ok', 'b would-change']);
    await expect(ensureAll(context(), [unknown])).rejects.toMatchObject({ code: 'ProbeFailed' });
  });

  it('stops between two resources when the run was interrupted', async () => {
    const pause = (): void => {
      if (existsSync(join(dir, 'a'))) throw interrupted('stop');
    };
    await expect(
      ensureAll(context({ throwIfInterrupted: pause }), [text('a', '1'), text('b', '2')]),
    ).rejects.toMatchObject({
      code: 'Interrupted',
    });
    expect(existsSync(join(dir, 'b'))).toBe(false);
  });
});
