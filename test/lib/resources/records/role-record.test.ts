import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineRole } from '../../../../lib/index.ts';
import { type RecordEntry, roleRecord, withoutEntries } from '../../../../lib/internal.ts';
import { formatRecord, parseRecord, recordsProbe } from '../../../../lib/resources/records/store.ts';
import { fakeFacts, host } from '../../../../lib/testing/hosts.ts';
import { realHosts } from '../../../../lib/testing/test-hosts.ts';
import { fixture } from '../../../compat/formats/fixtures.ts';
import { sessionOn, shells, tempDir } from '../../../support/resource-harness.ts';

const swappiness = { type: 'sysctl', name: 'vm.swappiness', earlier: '60' };
const config = { type: 'file', name: '/etc/a b' };

describe.each(shells)("a role's record in %s", (shell) => {
  async function setUp(content?: string) {
    const state = await tempDir();
    const dir = `${state}/records/roles`;
    const path = `${dir}/demo.json`;
    if (content !== undefined) {
      mkdirSync(dir, { recursive: true });
      writeFileSync(path, content);
    }
    const session = sessionOn(shell, { env: { KONVERGE_USER_STATE: state } });
    const hosts = realHosts([host('local', '192.0.2.1')], async (view) => ({
      host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
      session,
      facts: fakeFacts(view, 'debian'),
    }));
    async function run(wanted: readonly RecordEntry[], check = false) {
      const record = roleRecord('demo');
      let dropped: readonly RecordEntry[] = [];
      const role = defineRole({
        name: 'demo',
        async run(context) {
          dropped = withoutEntries(await record.read(context), wanted);
          await context.ensure(record.add(wanted), record.drop(dropped));
        },
      });
      const before = session.trips;
      const { appliedChanges, notes } = await hosts.run(role(), 'local', { check });
      return { dropped, notes, writes: appliedChanges.map(({ status }) => status), trips: session.trips - before };
    }
    return { run, state, dir, path };
  }

  it('is private, counts as no change, and keeps the first earlier value', async () => {
    const { run, dir, path } = await setUp();
    expect((await run([swappiness, config])).writes).toEqual(['ok']);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(await run([config, { ...swappiness, earlier: '1' }])).toMatchObject({ writes: [], trips: 1 });
    expect((await run([config])).dropped).toEqual([swappiness]);
    expect((await run([])).dropped).toEqual([config]);
    expect(readdirSync(dir)).toEqual([]);
  });

  it('is not written without entries, or with --check', async () => {
    const { run, state } = await setUp();
    expect((await run([])).writes).toEqual([]);
    expect((await run([config], true)).writes).toEqual([]);
    expect(readdirSync(state)).toEqual([]);
  });

  it('opens in the format of 0.17.0', async () => {
    const { run } = await setUp(readFileSync(fixture('0.17.0/role-record.json'), 'utf8'));
    expect((await run([], true)).dropped).toEqual([swappiness, config]);
  });

  it.each(['', '{"version":1,"entr', '{"version":1,"entries":[7]}'])('is replaced if it holds %j', async (text) => {
    const { run, path } = await setUp(text);
    expect((await run([config])).notes).toEqual([expect.stringContaining(`${path} is damaged`)]);
    expect(await run([])).toMatchObject({ notes: [], dropped: [config] });
    expect(readFileSync(path.replace('.json', '.damaged'), 'utf8')).toBe(text);
  });

  it('is kept if its format is newer', async () => {
    const { run } = await setUp('{"version":2,"konverge":"9.0.0"}');
    expect(await run([config])).toMatchObject({ notes: [expect.stringContaining('to 9.0.0')], writes: [] });
  });
});

it('reads back any entries', async () => {
  const text = fc.oneof(fc.string({ unit: 'binary' }), fc.constant('\n\x1erecord /b.json\n'));
  await fc.assert(
    fc.property(fc.array(fc.record({ type: text, name: text, earlier: text })), (entries) => {
      const records = recordsProbe('roles').parse(Buffer.from(`\x1erecord /a.json\n${formatRecord(entries)}`));
      expect([...records]).toEqual([['a', { status: 'valid', entries, path: '/a.json' }]]);
    }),
    { seed: 1 },
  );
});

it('reads the complete entries of a record that is cut anywhere', async () => {
  const text = fc.oneof(fc.string(), fc.constant('},{"type":"user","name":"a"}]'));
  const entries = fc.array(fc.record({ type: text, name: text }, { noNullPrototype: true }), { minLength: 1 });
  await fc.assert(
    fc.property(entries, fc.nat(), (all, position) => {
      const json = formatRecord(all).trimEnd();
      const length = position % json.length;
      const complete = all.filter((_, i) => formatRecord(all.slice(0, i + 1)).length - ']}\n'.length <= length);
      const { status, entries: found } = parseRecord('/a.json', json.slice(0, length));
      expect(status).toBe('damaged');
      expect(found).toEqual(complete.slice(0, found.length));
      // The cut may be inside the separator after the last one.
      expect(complete.length - found.length).toBeLessThanOrEqual(1);
    }),
    { seed: 1 },
  );
});
