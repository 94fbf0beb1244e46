import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { root } from '../architecture/imports.ts';

let folder: string;
const at = (path: string): string => join(folder, 'node_modules/konverge/dist', path);
const writeBundle = (word: string): void =>
  writeFileSync(at('built.cjs'), `module.exports = { entry: () => ({ word: '${word}' }) };`);

// Prints a word from the bundle, and what V8 did with the cache.
const program = `const vm = process.getBuiltinModule('node:vm');
let cache;
vm.Script = class extends vm.Script {
  constructor(...args) {
    super(...args);
    cache = { true: 'rejected', false: 'used', undefined: 'none' }[this.cachedDataRejected];
  }
};
const { load } = await import('./loader.js');
console.log((await load('entry')).word, cache);`;

function run(args: readonly string[] = [], nodeFlags: readonly string[] = []): string {
  const command = [...nodeFlags, at('main.js'), ...args];
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { encoding: 'utf8' });
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  return stdout.trim();
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'konverge-cache-'));
  mkdirSync(at('.'), { recursive: true });
  writeFileSync(at('../package.json'), '{ "type": "module" }');
  copyFileSync(join(root, 'dist/loader.js'), at('loader.js'));
  writeFileSync(at('main.js'), program);
  writeBundle('one');
});
afterEach(() => rmSync(folder, { recursive: true }));

it('the second process uses the cache of the first', () => {
  expect([run(), run()]).toEqual(['one none', 'one used']);
});

it('writes the cache again only for flags that it has not seen', () => {
  const versions = [['--limit=a'], ['--limit=b'], ['--check'], ['--limit', 'c']].map((args) => {
    run(args);
    return statSync(at('cache/code'), { bigint: true }).mtimeNs;
  });
  expect(versions.map((version) => versions.indexOf(version))).toEqual([0, 0, 2, 2]);
});

it('does not use the cache of another bundle of the same length', () => {
  run();
  writeBundle('two');
  expect([run(), run()]).toEqual(['two none', 'two used']);
});

it('does not use the cache of another Node version', () => {
  run([], ['--import', "data:text/javascript,Object.defineProperty(process, 'version', { value: 'v0.0.0' })"]);
  expect([run(), run()]).toEqual(['one none', 'one used']);
});

it.each([
  ['empty', (file: string) => truncateSync(file)],
  ['incomplete', (file: string) => truncateSync(file, statSync(file).size - 8)],
  ['altered', (file: string) => writeFileSync(file, readFileSync(file, 'latin1').replace('one', 'two'), 'latin1')],
])('replaces a cache that is %s', (_, damage) => {
  run();
  damage(at('cache/code'));
  expect([run(), run()]).toEqual(['one none', 'one used']);
});

it('runs without a cache if it cannot be written', () => {
  writeFileSync(at('cache'), '');
  expect([run(), run()]).toEqual(['one none', 'one none']);
});

it.each(['770', '707'])('does not read a cache from a directory with mode %s', (mode) => {
  run();
  chmodSync(at('cache'), mode);
  expect(run()).toBe('one none');
});

it('does not read a cache through a symbolic link', () => {
  run();
  renameSync(at('cache'), at('elsewhere'));
  symlinkSync('elsewhere', at('cache'));
  expect(run()).toBe('one none');
});

const isRoot = process.geteuid?.() === 0;
const nobody = 65_534;

it.runIf(isRoot)("does not read another user's cache", () => {
  run();
  chownSync(at('cache'), nobody, nobody);
  expect(run()).toBe('one none');
});

it.runIf(isRoot)("creates no cache in another user's package", () => {
  chownSync(at('.'), nobody, nobody);
  run();
  expect(existsSync(at('cache'))).toBe(false);
});
