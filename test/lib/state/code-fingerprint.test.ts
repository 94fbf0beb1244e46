import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { fingerprintCode } from '../../../lib/state/code-fingerprint.ts';
import { createStepFingerprinter } from '../../../lib/state/fingerprint.ts';

let folder: string;
const inProject = (path: string): string => join(folder, path);
const write = (path: string, text: string): void => {
  mkdirSync(dirname(inProject(path)), { recursive: true });
  writeFileSync(inProject(path), text);
};
const fingerprint = () => fingerprintCode(inProject('playbooks/own.ts'), [inProject('roles/a')]).code;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'konverge-code-'));
  write(
    'playbooks/own.ts',
    "import { main } from 'konverge';\nimport { a } from '../roles/a/index.ts';\nconst b = await import(`${'x'}`);",
  );
  write(
    'roles/a/index.ts',
    "import '../../more/side.js';\nexport * from '../../more/b';\nexport {\n  c,\n} from '../../more/c/index.ts';",
  );
  write('roles/a/templates/x.ejs', 'one');
  write('more/side.ts', "import '../roles/a/index.ts'; // an import cycle");
  write('more/b.ts', "export const b = shellFile(new URL('./b.sh', import.meta.url));");
  write('more/b.sh', 'b() { :; }');
  write('more/c/index.ts', "const d = () => import('./d.ts');");
  write('more/c/d.ts', '');
  write('more/unused.ts', '');
  write('node_modules/konverge/index.ts', '');
});
afterEach(() => rmSync(folder, { recursive: true }));

it.each([
  'playbooks/own.ts',
  'roles/a/index.ts',
  'roles/a/templates/x.ejs',
  'more/side.ts',
  'more/b.ts',
  'more/b.sh',
  'more/c/index.ts',
  'more/c/d.ts',
])('editing %s changes the fingerprint', (path) => {
  const before = fingerprint();
  expect(fingerprint()).toBe(before);
  write(path, '// edited');
  expect(fingerprint()).not.toBe(before);
});

it.each(['more/unused.ts', 'node_modules/konverge/index.ts', 'README.md'])(
  'editing %s does not change the fingerprint',
  (path) => {
    const before = fingerprint();
    write(path, '// edited');
    expect(fingerprint()).toBe(before);
  },
);

it('editing a clone of konverge changes the fingerprint, including roles imported by name', async () => {
  write('clone/playbooks/site.ts', "import { main } from 'konverge';\nimport { a } from 'konverge/roles/a';");
  write('clone/entries/konverge.ts', "export * from '../lib/a.ts';");
  write('clone/lib/a.ts', '');
  write('clone/roles/a/index.ts', '');
  write('clone/lib/state/code-fingerprint.ts', readFileSync('lib/state/code-fingerprint.ts', 'utf8'));
  for (const path of ['lib/core/paths.ts', 'lib/local/sources.ts'])
    write(`clone/${path}`, `export * from '${resolve(path)}';`);
  const clone: { fingerprintCode: typeof fingerprintCode } = await import(
    inProject('clone/lib/state/code-fingerprint.ts')
  );
  const cloneFingerprint = (): string => clone.fingerprintCode(inProject('clone/playbooks/site.ts'), []).code;
  for (const path of ['clone/lib/a.ts', 'clone/roles/a/index.ts']) {
    const before = cloneFingerprint();
    write(path, '// edited');
    expect(cloneFingerprint()).not.toBe(before);
  }
});

it('adding a template changes the fingerprint', () => {
  const before = fingerprint();
  write('roles/a/templates/y.ejs', 'two');
  expect(fingerprint()).not.toBe(before);
});

it.each([
  ['more/c/d.ts', 'hostVars(other, schema)', true],
  ['roles/a/templates/peers.j2', '{{ hostvars.db1.port }}', true],
  ['roles/a/README.md', 'hostvars', false],
])("with %s, another host's vars are inputs of a step: %s", (path, text, isInput) => {
  write(path, text);
  const code = fingerprintCode(inProject('playbooks/own.ts'), [inProject('roles/a')]);
  const withPort = (port) =>
    createStepFingerprinter('salt', { ...code, inventory: [{ name: 'db1', vars: { port } }] })({
      prepared: { vars: {} },
    });
  expect([withPort(1) !== withPort(1), withPort(1) !== withPort(2)]).toEqual([false, isInput]);
});
