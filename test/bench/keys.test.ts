import { expect, test, vi } from 'vitest';
import type { Resource } from '../../lib/resources/contract.ts';
import type { TextState } from '../../lib/resources/files/edit.ts';
import { ini, jsonKeys, tomlKeys, yamlKeys } from '../../lib/resources/files/index.ts';
import type { KeyValues } from '../../lib/resources/files/keys/index.ts';
import { editText } from '../support/edited-text.ts';

// The tests measure CPU time. Wall time can be much longer on a busy machine.
vi.setConfig({ testTimeout: 600_000 });

const times = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));
const id = (i: number) => String(i).padStart(5, '0');

/** Each writes one of the parts of a file, and joins them. */
const writers = {
  json: [
    (i: number) => `  "s${id(i)}": {\n    "host": "h${id(i)}",\n    "port": 80\n  }`,
    (parts: string[]) => `{\n${parts.join(',\n')}\n}\n`,
  ],
  yaml: [(i: number) => `s${id(i)}:\n  host: h${id(i)}\n  port: 80\n`, (parts: string[]) => parts.join('')],
  toml: [(i: number) => `[s${id(i)}]\nhost = "h${id(i)}"\nport = 80\n`, (parts: string[]) => parts.join('')],
  ini: [(i: number) => `s${id(i)} = h${id(i)}.example.com\n`, (parts: string[]) => `[main]\n${parts.join('')}`],
} as const;

function fileOf(format: keyof typeof writers, bytes: number): string {
  const [part, join] = writers[format];
  return join(times(Math.ceil(bytes / part(0).length), part));
}

/** 100 edits, which set, add and remove keys. */
const values = Object.fromEntries(times(100, (i) => [`s${id(3 * i)}`, [{ port: 81 }, { tags: ['a'] }, null][i % 3]]));
const iniValues = Object.fromEntries(
  times(100, (i) => [`${i % 3 === 1 ? 'n' : 's'}${id(3 * i)}`, i % 3 === 2 ? null : 1]),
);

const resources = {
  json: (edits: KeyValues = values) => jsonKeys('/x', { values: edits }),
  yaml: (edits: KeyValues = values) => yamlKeys('/x', { values: edits }),
  toml: (edits: KeyValues = values) => tomlKeys('/x', { values: edits }),
  ini: () => ini('/x', { section: 'main', values: iniValues }),
};

/** Returns the milliseconds of CPU for what a run computes: the edit, and the check of the written file. */
function cpuTime(resource: Resource<TextState>, text: string): number {
  const startedAt = process.cpuUsage();
  const { after } = editText(resource, text);
  const again = editText(resource, after);
  const { user, system } = process.cpuUsage(startedAt);
  expect([after === text, again.after === after, again.refusal]).toEqual([false, true, undefined]);
  return Math.round((user + system) / 1000);
}

test.each(['json', 'yaml', 'toml', 'ini'] as const)(
  '100 edits of a 20 kB %s file are quick, and grow linearly',
  (format) => {
    const measure = (bytes: number) => times(5, () => cpuTime(resources[format](), fileOf(format, bytes)));
    const mean = (runs: number[]) => Math.round(runs.reduce((sum, ms) => sum + ms) / runs.length);
    const [small, large] = [measure(20_000), measure(200_000)];
    console.log(
      `${format}: 20 kB ${small.join(', ')} ms; 200 kB ${large.join(', ')} ms; ratio of the means ${(mean(large) / mean(small)).toFixed(1)}`,
    );
    expect(Math.max(...small)).toBeLessThanOrEqual(500);
    expect(mean(large)).toBeLessThanOrEqual(15 * mean(small));
  },
);

test.each([
  [
    'adds a key to 1 MB of YAML',
    resources.yaml({ added: 1 }),
    times(30_000, (i) => `key${id(i)}: some value of the key ${i}\n`).join(''),
  ],
  ['adds a key to 1 MB of TOML', resources.toml({ added: 1 }), fileOf('toml', 1_000_000)],
  ['adds a key to 1 MB of JSON', resources.json({ added: 1 }), fileOf('json', 1_000_000)],
  [
    'removes a table with 1,500 subtables',
    resources.toml({ a: null }),
    `z = 1\n${times(1500, (i) => `[a.t${i}]\nkey = "value"\n`).join('')}`,
  ],
])('%s within 5 s', (title, resource, text) => {
  const ms = cpuTime(resource, text);
  console.log(`${title}: ${ms} ms`);
  expect(ms).toBeLessThan(5000);
});
