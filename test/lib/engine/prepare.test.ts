import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { formatListing } from '../../../lib/cli/listing.ts';
import { asKonvergeError, refused } from '../../../lib/core/errors.ts';
import { preparePlays } from '../../../lib/engine/prepare.ts';
import { selectPlays } from '../../../lib/engine/select-plays.ts';
import type { HostSet, HostView } from '../../../lib/inventory/types.ts';
import { defineRole } from '../../../lib/play/define-role.ts';
import { type Play, play } from '../../../lib/play/play.ts';
import type { Context } from '../../../lib/play/role.ts';
import { directory, file } from '../../../lib/resources/index.ts';

const dir = join(import.meta.dirname, '../../fixtures/role');
const host = (name: string, vars: object = {}): HostView<object> => ({
  name,
  address: `10.0.0.${name.length}`,
  groups: [],
  vars,
});
const hosts = [host('a'), host('bb'), host('ccc')];
const all: HostSet<object> = {
  hosts,
  get first() {
    return all;
  },
  get rest() {
    return all;
  },
};
const everything = { tags: [], skipTags: [], hosts: undefined };

const greet = defineRole({
  name: 'greet',
  dir,
  vars: z.strictObject({ to: z.string(), twice: z.boolean().default(false) }),
  refuse: (vars) =>
    vars.to === 'invalid' ? [{ message: 'the recipient is invalid', fix: 'set a valid recipient' }] : [],
  run: ({ template }, vars) => {
    template('plain.ejs', { a: vars.to, list: [] });
    return Promise.resolve();
  },
});

const prepare = (steps: Play['steps'], overrides: object = {}) =>
  preparePlays(selectPlays([play('p', all, steps)], { ...everything, ...overrides }), hosts);
const prepareError = async (steps: Play['steps']) =>
  asKonvergeError(await prepare(steps).catch((error: unknown) => error));

describe('preparing plays', () => {
  it('gives each host its steps', async () => {
    const [only] = await prepare([greet({ to: 'you' })]);
    expect(hosts.map((target) => only?.stepsOn(target).length)).toEqual([1, 1, 1]);
  });

  it('prepares only the selected hosts and tags', async () => {
    const [only] = await prepare([greet({ to: 'you' }), greet({ to: 'me' }).tagged('own')], {
      tags: ['own'],
      hosts: new Set(['bb']),
    });
    expect(hosts.map((target) => only?.stepsOn(target).length)).toEqual([0, 1, 0]);
    expect(only?.stepsOn(host('bb'))[0]?.tags).toEqual(['greet', 'own']);
  });

  it('computes the vars of a step only for the hosts that it applies to', async () => {
    const computedFor: string[] = [];
    const step = greet
      .for(({ name }) => {
        computedFor.push(name);
        return { to: name };
      })
      .when(({ name }) => name !== 'a')
      .tagged('own')
      .when(({ name }) => name !== 'ccc');
    const [only] = await prepare([step]);
    expect([computedFor, only?.hosts.map(({ name }) => name)]).toEqual([['bb'], ['bb']]);
    expect(await prepare([step.when(() => false)])).toEqual([]);
  });

  it('reports an error that all hosts share once, as BadInput', async () => {
    const wrong: Play['steps'] = [greet.for(() => JSON.parse('{"to": 3, "tow": 1}'))];
    const error = await prepareError(wrong);
    expect(error.code).toBe('BadInput');
    expect(error.message).toMatch(
      /^vars of role greet: to: .*number.*\nvars of role greet: tow: .* \(also on 2 other hosts\)$/,
    );
    expect(error.details.fix).toMatch(/'3'\ndid you mean 'to'\?$/);
  });

  it("reports the problems from the role's refuse", async () => {
    expect(await prepareError([greet({ to: 'invalid' })])).toMatchObject({
      code: 'BadInput',
      message: 'the recipient is invalid (also on 2 other hosts)',
    });
  });

  it('lists several problems at once', async () => {
    const bare = defineRole({
      name: 'bare',
      vars: z.strictObject({}),
      run: () => Promise.reject(new TypeError('boom')),
    });
    const error = await prepareError([greet({ to: 'invalid' }), bare({})]);
    expect(error.message).toMatch(/2 problems/);
    expect(error.message).toMatch(/recipient[\s\S]*boom/);
  });

  it('renders templates before anything is contacted', async () => {
    const broken = defineRole({
      name: 'broken',
      dir,
      vars: z.strictObject({}),
      run: ({ template }) => Promise.resolve(template('plain.ejs', {})).then(() => undefined),
    });
    expect((await prepareError([broken({})])).message).toMatch(/a is not defined/);
  });

  it('reports the source line of an error and the number of affected hosts', async () => {
    const list: readonly string[] = [];
    const throwing = defineRole({
      name: 'throwing',
      vars: z.strictObject({}),
      run: async () => Promise.resolve(list[3]?.length.toFixed() ?? JSON.parse('{')),
    });
    const error = await prepareError([throwing({})]);
    expect(error.message).toMatch(/\(also on 2 other hosts\)$/);
    expect(error.details.place).toMatchObject({
      role: 'throwing',
      at: expect.stringMatching(/prepare\.test\.ts:\d+$/),
    });
  });

  it('detects a missing await at the next ensure and at the end of the role', async () => {
    const role = (run: (context: Context) => Promise<void>) =>
      defineRole({ name: 'unawaited', vars: z.strictObject({}), run })({});
    const resource = directory('/opt/x');
    const next = await prepareError([
      role(async ({ ensure }) => {
        void ensure(resource);
        await ensure(resource);
      }),
    ]);
    const end = await prepareError([
      role(async ({ ensure }) => {
        await Promise.resolve();
        void ensure(resource);
      }),
    ]);
    const fix = expect.stringContaining('add `await`');
    const place = { role: 'unawaited', at: expect.stringMatching(/prepare\.test\.ts:\d+$/) };
    expect(next).toMatchObject({ code: 'BadInput', details: { fix, place } });
    expect(next.message).toMatch(/^missing await: ensure was called while an earlier ensure/);
    expect(end).toMatchObject({ code: 'BadInput', details: { fix, place } });
    expect(end.message).toMatch(/^missing await: the role returned/);
  });

  it('refuses two contents for one file', async () => {
    const conflicting = defineRole({
      name: 'conflicting',
      vars: z.strictObject({}),
      run: async ({ ensure }) => {
        await ensure(file('/etc/a', { content: 'a' }), file('/etc/b', { content: 'b' }));
        await ensure(file('/etc/a', { content: 'b' }));
      },
    });
    const error = await prepareError([conflicting({})]);
    expect(error.message).toMatch(/^file \/etc\/a is declared twice/);
  });

  it('times out a role that never finishes offline', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const waits = defineRole({
      name: 'waits',
      vars: z.strictObject({}),
      run: () => {
        setImmediate(() => vi.advanceTimersByTime(10_000));
        return new Promise(() => undefined);
      },
    });
    const error = await prepareError([waits({})]).finally(() => vi.useRealTimers());
    expect(error.message).toMatch(/^the role did not finish within 10 s/);
  });

  it('ignores a refusal that is based on assumed facts', async () => {
    const refusing = defineRole({
      name: 'refusing',
      vars: z.strictObject({}),
      run: () => Promise.reject(refused('too small')),
    });
    await expect(prepare([refusing({})])).resolves.toHaveLength(1);
  });

  it('validates once per OS family only if the role reads the facts', async () => {
    const passes: string[] = [];
    const generic = defineRole({
      name: 'generic',
      vars: z.strictObject({}),
      run: async () => void passes.push('generic'),
    });
    const perOs = defineRole({
      name: 'per-os',
      vars: z.strictObject({}),
      run: async ({ facts }) => void passes.push(facts.os.family),
    });
    await prepare([generic({}), perOs({})], { hosts: new Set(['a']) });
    expect(passes).toEqual(['generic', 'debian', 'rhel']);
  });

  it('ends offline validation at the first call that needs a real host', async () => {
    const delegating = defineRole({
      name: 'delegating',
      vars: z.strictObject({}),
      run: async ({ on }) => {
        await on('bb');
        throw new Error('not reached');
      },
    });
    await expect(prepare([delegating({})])).resolves.toHaveLength(1);
  });
});

describe('listings', () => {
  const plays = [play('First', all, [greet({ to: 'x' })], { tags: ['base'], serial: [1, '50%'] })];
  it('show plays, roles and tags as they would run', () => {
    expect(formatListing('tasks', 'site', plays)).toBe(
      'playbook site\n\n  1. First, serial 1, 50%\n     a bb ccc\n    greet  [base, greet]',
    );
    expect(
      formatListing('tasks', 'site', [
        play('Turns', all, [greet({ to: 'x' })], { oneByOne: { hosts: hosts.slice(1) } }),
      ]),
    ).toContain('\n     a bb ccc; one by one: bb ccc\n');
    const many = Array.from({ length: 12 }, (_, i) => host(`w${String(i + 1).padStart(3, '0')}`));
    const fleet = { ...all, hosts: [host('mn1'), host('mn2'), ...many, host('x')] };
    expect(formatListing('tasks', 'site', [play('Many', fleet, [greet({ to: 'x' })])])).toContain(
      '\n     mn1 mn2 w001–w012 x  (15 hosts)\n',
    );
    const some = greet({ to: 'x' }).when(({ name }) => name !== 'a');
    expect(formatListing('tasks', 'site', [play('Some', all, [greet({ to: 'x' }), some])])).toMatch(
      /\n    greet  \[greet\]\n    greet  \[greet\]  only bb ccc$/,
    );
    expect(formatListing('hosts', 'site', plays)).toBe('a\nbb\nccc');
    expect(formatListing('tags', 'site', plays)).toBe('base\ngreet');
  });
});
