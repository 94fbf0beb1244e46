import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { runBatched } from '../../../../lib/connection/host-session.ts';
import { type AnyResource, blockAbsent, edit, ini, jsonKeys, line, tomlKeys, yamlKeys } from '../../../../lib/index.ts';
import { noPriorChanges, sessionOn, shells, tempDir } from '../../../support/resource-harness.ts';

const values = { port: 2 };

const cases: readonly [string, string, (path: string, options: { mode?: number }) => AnyResource][] = [
  ['yamlKeys', 'password: hunter2\nport: 1\n', (path, options) => yamlKeys(path, { values, ...options })],
  ['jsonKeys', '{"password":"hunter2","port":1}', (path, options) => jsonKeys(path, { values, ...options })],
  ['tomlKeys', 'password = "hunter2"\nport = 1\n', (path, options) => tomlKeys(path, { values, ...options })],
  ['ini', 'password = hunter2\nport = 1\n', (path, options) => ini(path, { values, ...options })],
  ['line', 'password=hunter2\n', (path, options) => line(path, { line: 'port=2', ...options })],
];

/** Creates `open/parent/inner/file` with these modes of `parent` and the file, and the link `open/link` to `inner`. */
async function prepare(content: string, parentMode: number, mode = 0o644) {
  const open = await tempDir();
  const path = join(open, 'parent/inner/file');
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  symlinkSync('parent/inner', join(open, 'link'));
  for (const folder of [open, dirname(path)]) chmodSync(folder, 0o755);
  chmodSync(join(open, 'parent'), parentMode);
  chmodSync(path, mode);
  return { path, throughLink: join(open, 'link/file') };
}

describe.each(shells)('%s', (shell) => {
  /** Probes the resources together, and returns the changes of each as JSON. */
  async function changesOf(...resources: AnyResource[]): Promise<string[]> {
    const session = sessionOn(shell);
    const scripts = resources.map(({ probe }) => probe.script);
    const results = await runBatched(scripts, (batch) => session.run(batch));
    return resources.map((resource, i) =>
      JSON.stringify(resource.diff(resource.probe.parse(results[i]?.stdout ?? Buffer.of()), noPriorChanges)),
    );
  }

  test.each(cases)('%s shows other lines only if every user can read them', async (_, content, create) => {
    const [open, closed] = [await prepare(content, 0o711), await prepare(content, 0o750)];
    const resources = [
      create(open.path, {}),
      create(open.path, { mode: 0o600 }),
      create(closed.path, {}),
      create(closed.throughLink, {}),
    ];
    const alone = await Promise.all(resources.map((resource) => changesOf(resource)));
    expect(alone.map(([changes]) => changes?.includes('hunter2'))).toEqual([true, false, false, false]);
    expect(alone.flat()).not.toContain('[]');
    expect(await changesOf(...resources)).toEqual(alone.flat());
  });

  test('the lines that are removed from a private file are masked', async () => {
    const { path } = await prepare('# BEGIN a (konverge)\npassword=hunter2\n# END a (konverge)\n', 0o755, 0o600);
    const [replaced, ...others] = await changesOf(
      line(path, { line: 'password=', match: /^password=/ }),
      blockAbsent(path, 'a'),
      edit(path, { name: 'a', each: (text) => text.replace(/^password/, '#password') }),
    );
    expect(replaced).toContain('"text":{"before":"•••••\\n","after":"password=\\n"}');
    expect(others).toEqual([expect.stringContaining('•••••'), '[{"path":"edit file"}]']);
    expect(others.join()).not.toContain('hunter2');
  });
});

test.each([
  ['/srv/a\nb.json', 'jsonKeys "/srv/a\\nb.json": the path contains a line break'],
  ['/srv/a\0b.json', 'the path contains a NUL character'],
])('the refusal of %j names the character', (path, message) => {
  expect(() => jsonKeys(path, { values })).toThrow(message);
});
