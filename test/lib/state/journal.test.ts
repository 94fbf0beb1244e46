import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type CompletedRole, createJournal, type JournalHeader, readLastRun } from '../../../lib/state/journal.ts';
import { formatHostProgress } from '../../../lib/state/journal-recorder.ts';
import { requireResumableRun } from '../../../lib/state/resume.ts';

let folder: string;
beforeEach(() => {
  folder = join(mkdtempSync(join(tmpdir(), 'konverge-journal-')), '.konverge/runs');
});
afterEach(() => rmSync(join(folder, '../..'), { recursive: true, force: true }));

const header = (second: number, overrides: Partial<JournalHeader> = {}): JournalHeader => ({
  v: 1,
  type: 'run',
  playbook: 'site',
  inventory: '/i/hosts.ts',
  selection: { tags: [], skipTags: [] },
  at: new Date(second * 1000).toISOString(),
  version: '1',
  hosts: ['a'],
  salt: 's',
  ...overrides,
});
const done = (role: string): CompletedRole => ({ host: 'a', play: 'p', role, nth: 0, inputs: 'x' });
const last = () => readLastRun(folder, 'site', '/i/hosts.ts');

it('records each role as soon as it completes', () => {
  const journal = createJournal(folder, header(1), [done('first')]);
  journal.add(done('second'));
  expect(last()?.done.map(({ role }) => role)).toEqual(['first', 'second']);
  expect(last()?.completed).toBeUndefined();
  journal.end();
  expect(last()?.completed).toMatch(/^20\d\d-/);
});

it('ignores a truncated line, an unknown line type and a truncated file', () => {
  createJournal(folder, header(1), [done('first')]);
  const [name = ''] = readdirSync(folder);
  appendFileSync(join(folder, name), '{"type":"later"}\n{"type":"role","host":"a","pl');
  writeFileSync(join(folder, '3000.jsonl'), '{"v":1,"type":"ru');
  expect(last()?.done.map(({ role }) => role)).toEqual(['first']);
});

it('finds the last run of the same playbook and inventory', () => {
  createJournal(folder, header(1), [done('mine')]);
  createJournal(folder, header(2, { playbook: 'verify' }), []);
  createJournal(folder, header(3, { inventory: '/other/hosts.ts' }), []);
  expect(last()?.done.map(({ role }) => role)).toEqual(['mine']);
});

it('keeps the last 20 journals', () => {
  for (let second = 1; second <= 25; second++) createJournal(folder, header(second), []);
  const kept = readdirSync(folder).toSorted();
  expect(kept).toHaveLength(20);
  expect(readFileSync(join(folder, kept[0] ?? ''), 'utf8')).toContain(new Date(6000).toISOString());
});

it('hosts with equal progress share a line', () => {
  const remaining = ['runc', 'verify'];
  const skipped: readonly string[] = [];
  expect(
    formatHostProgress([
      { host: 'a', currentRole: 'runc', remaining, skipped },
      { host: 'b', currentRole: undefined, remaining, skipped },
      { host: 'c', currentRole: 'runc', remaining, skipped },
      { host: 'd', currentRole: undefined, remaining: [], skipped },
      { host: 'e', currentRole: undefined, remaining: ['verify'], skipped: ['runc'] },
      { host: 'f', currentRole: undefined, remaining: [], skipped: ['runc'] },
    ]),
  ).toBe(
    'a, c: stopped in runc; remaining: runc, verify\nb: stopped before runc; remaining: runc, verify\nd: done\ne: stopped before verify; remaining: verify; skipped: runc\nf: done; skipped: runc\n',
  );
});

it('a completed run cannot be resumed, and the error gives its completion time', () => {
  const journal = createJournal(folder, header(1), []);
  expect(requireResumableRun(last(), 'site').at).toBe(header(1).at);
  journal.end();
  expect(() => requireResumableRun(last(), 'site')).toThrow(`completed at ${last()?.completed}`);
});

it('stops reading a journal at the limit', () => {
  createJournal(folder, header(1), []);
  symlinkSync('/dev/zero', join(folder, 'z.jsonl'));
  expect(last).toThrow('z.jsonl is larger than the limit of 256 MiB');
});
