import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { root } from '../architecture/imports.ts';

let folder: string;
const at = (path: string): string => join(folder, path);

/** Returns the directory of the cache, or `none`. */
function findCache(env: NodeJS.ProcessEnv = {}): string {
  const program = "import './compile-cache.mjs'; console.log(module.getCompileCacheDir() ?? 'none');";
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ['--eval', `import module from 'node:module'; ${program}`],
    { cwd: folder, env, encoding: 'utf8' },
  );
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  return stdout.trim();
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'konverge-cache-'));
  copyFileSync(join(root, 'dist/compile-cache.js'), at('compile-cache.mjs'));
});
afterEach(() => rmSync(folder, { recursive: true }));

it('enables the cache in a directory that only its user can open', () => {
  expect(findCache()).toContain(at('cache'));
  expect(statSync(at('cache')).mode & 0o777).toBe(0o700);
});

it('a second start takes the whole bundle from the cache', () => {
  const start = (): string => {
    const env = { NODE_DEBUG_NATIVE: 'COMPILE_CACHE' };
    return spawnSync(process.execPath, ['--eval', "import 'konverge';"], { cwd: root, env, encoding: 'utf8' }).stderr;
  };
  start();
  const results = start().match(/(?<=V8 code cache for ESM \S+\/dist\/bundle\/\S+ was )\w+/g);
  expect(new Set(results)).toEqual(new Set(['accepted']));
});

it("obeys Node's variables", () => {
  expect(findCache({ NODE_DISABLE_COMPILE_CACHE: '1' })).toBe('none');
  expect(existsSync(at('cache'))).toBe(false);
  expect(findCache({ NODE_COMPILE_CACHE: at('other') })).toContain(at('other'));
});

it('runs without a cache if its directory cannot be created', () => {
  writeFileSync(at('cache'), '');
  expect(findCache()).toBe('none');
});

it.each(['770', '707'])('does not use a directory with mode %s', (mode) => {
  mkdirSync(at('cache'));
  chmodSync(at('cache'), mode);
  expect(findCache()).toBe('none');
});

it('does not follow a symbolic link', () => {
  mkdirSync(at('elsewhere'), { mode: 0o700 });
  symlinkSync('elsewhere', at('cache'));
  expect(findCache()).toBe('none');
});

const isRoot = process.geteuid?.() === 0;
const nobody = 65_534;

it.runIf(isRoot)("does not use another user's cache", () => {
  mkdirSync(at('cache'), { mode: 0o700 });
  chownSync(at('cache'), nobody, nobody);
  expect(findCache()).toBe('none');
});

it.runIf(isRoot)("creates no cache in another user's package", () => {
  chownSync(folder, nobody, nobody);
  expect(findCache()).toBe('none');
  expect(existsSync(at('cache'))).toBe(false);
});
