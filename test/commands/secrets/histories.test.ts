// Runs generated sequences of commands in generated projects, and tries every key on every value after each step.

import { linkSync, mkdtempSync, readFileSync, realpathSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runSecrets } from '../../../commands/secrets/run.ts';
import { asKonvergeError } from '../../../lib/core/errors.ts';
import { secret } from '../../../lib/core/secret.ts';
import { findAgeValues } from '../../../lib/secrets/vars-text.ts';
import { assertProperty } from '../../fuzz/property.ts';
import { folders, identities, layouts, writeLayout } from './layouts.ts';
import { decryptText } from './project.ts';

const index = fc.nat(41);
const folder = fc.option(fc.constantFrom(...folders), { freq: 2, nil: undefined });
const step = fc.oneof(
  fc.record({ type: fc.constantFrom('encrypt value', 'encrypt file', 'edit'), index }),
  fc.record({ type: fc.constant('rekey'), folder }),
  fc.record({ type: fc.constantFrom('revoke', 'grant'), index, key: fc.nat(2), folder, followsAdvice: fc.boolean() }),
);

const readersByCiphertext = new Map<string, readonly number[]>();

async function findReaders(armored: string) {
  if (!readersByCiphertext.has(armored)) {
    const results = await Promise.allSettled(identities.map((identity) => decryptText(armored, identity)));
    readersByCiphertext.set(
      armored,
      [0, 1, 2].filter((key) => results[key].status === 'fulfilled'),
    );
  }
  return readersByCiphertext.get(armored);
}

const seen = { written: 0, refused: 0, named: 0, advised: 0 };

function createHistory(base: string, layout) {
  const { files, names, lists, saveLists, listOf, realName } = writeLayout(base, layout);
  const encryptedFiles: string[] = [];
  /** Files whose readers may differ from their list, because a command has named them or has failed. */
  const reported = new Set<string>();

  const allFiles = () => [...files, ...encryptedFiles];
  const read = (file) => readFileSync(join(base, file), 'utf8');
  const shown = (name) => relative(join(base, 'project'), join(base, name)) || '.';
  const mentions = (output, name) => output.split(/[\s,:]+|\.$/m).includes(shown(name));

  /** Returns the output, or undefined for a refusal. The user has all keys. */
  async function run(...args: string[]) {
    const before = allFiles().map(read);
    const lines: string[] = [];
    const env = { PATH: process.env['PATH'], EDITOR: 'sed -i s/1/11/' };
    try {
      const stdout = await runSecrets(args, {
        root: join(base, 'project'),
        env: { ...env, KONVERGE_AGE_IDENTITY: identities.map(({ key }) => key).join('\n') },
        program: 'secrets',
        log: (line) => lines.push(line),
        ask: undefined,
        input: () => Promise.resolve(secret('open-sesame')),
      });
      return [...lines, stdout].join('\n');
    } catch (error) {
      if (asKonvergeError(error).code !== 'BadInput') throw error;
      expect(error.message).not.toContain('node_modules');
      expect(allFiles().map(read)).toEqual(before);
      seen.refused++;
      return undefined;
    }
  }

  async function hasListedReaders(file) {
    const values = file.endsWith('.age') ? [read(file)] : findAgeValues(read(file), file).map(({ armored }) => armored);
    const readers = await Promise.all(values.map(findReaders));
    return readers.every(
      (keys) =>
        keys.join() ===
        listOf(file)
          .keys.toSorted((a, b) => a - b)
          .join(),
    );
  }

  /** What a command has just written has exactly the listed readers, and the output says which list that is. */
  async function expectWritten(file, output) {
    expect(await hasListedReaders(file), `the readers of ${file} after:\n${output}`).toBe(true);
    if (lists.length > 1) expect(output).toMatch(/keys? in \S*\.age-recipients/);
    seen.written++;
  }

  async function rekey(path) {
    const before = new Map(allFiles().map((file) => [file, read(file)]));
    const output = await run('rekey', ...(path === undefined ? [] : [path]));
    for (const file of allFiles()) {
      if (read(file) !== before.get(file)) await expectWritten(file, output);
      else if (!(await hasListedReaders(file))) {
        if (output !== undefined) {
          expect(mentions(output, file), `${file} is named in:\n${output}`).toBe(true);
          seen.named++;
        }
        reported.add(file);
      }
    }
    return output;
  }

  async function followAdvice(output) {
    for (const [, path] of output.matchAll(/^ *secrets rekey (\S+)/gm)) if ((await rekey(path)) === undefined) return;
    for (const file of allFiles()) expect(await hasListedReaders(file), `${file} after:\n${output}`).toBe(true);
    seen.advised++;
  }

  async function changeList({ type, index: i, key, folder: scope, followsAdvice }) {
    const list = lists[i % lists.length];
    const others = list.keys.filter((listed) => listed !== key);
    if (type === 'grant' || others.length > 0) list.keys = type === 'grant' ? [...others, key] : others;
    saveLists();

    const output = await rekey(scope && shown(scope));
    if (output !== undefined && followsAdvice) await followAdvice(output);
  }

  const actions = {
    async 'encrypt value'({ index: i }) {
      const name = names[i % names.length];
      const output = await run('encrypt', '--in', shown(name), '--key', 'token');
      if (output !== undefined) await expectWritten(realName(name), output);
    },
    async 'encrypt file'({ index: i }) {
      // A new file beside one in the second checkout would not belong to the project.
      const own = names.filter((name) => name.startsWith('project/'));
      const name = own[i % own.length];
      // The command deletes the plain file, which the later steps still use.
      const [plain, copy] = [join(base, name), join(base, 'plain-copy')];
      linkSync(plain, copy);
      const output = await run('encrypt', shown(name));
      renameSync(copy, plain);
      rmSync(copy, { force: true });
      if (output === undefined) return;
      encryptedFiles.push(realName(`${name}.age`));
      await expectWritten(realName(`${name}.age`), output);
    },
    async edit({ index: i }) {
      const file = encryptedFiles[i % encryptedFiles.length];
      const output = file && (await run('edit', shown(file)));
      if (output !== undefined) await expectWritten(file, output);
    },
    rekey: ({ folder: scope }) => rekey(scope && shown(scope)),
    revoke: changeList,
    grant: changeList,
  };

  return async (next) => {
    await actions[next.type](next);

    const unreported: string[] = [];
    for (const file of allFiles()) {
      if (await hasListedReaders(file)) reported.delete(file);
      else if (!reported.has(file)) unreported.push(file);
    }
    expect(unreported).toEqual([]);
  };
}

test('after exit code 0, exactly the listed keys decrypt each value, or the output has named its file', async () => {
  const start = [0, 1, 2, 3, 4, 5].map((i) => ({ type: 'encrypt value', index: i }));
  const cwd = process.cwd();

  await assertProperty(
    [layouts, fc.array(step, { minLength: 4, maxLength: 8 })],
    async (layout, steps) => {
      const base = realpathSync(mkdtempSync(join(tmpdir(), 'konverge-readers-')));
      try {
        const take = createHistory(base, layout);
        process.chdir(join(base, 'project'));
        for (const next of [...start, ...steps]) await take(next);
      } finally {
        process.chdir(cwd);
        rmSync(base, { recursive: true });
      }
    },
    4,
  );

  // Commands that always refuse would satisfy the property too.
  expect(seen.written).toBeGreaterThan(seen.refused * 3);
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(5);
}, 300_000);
