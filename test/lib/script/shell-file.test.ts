import { writeFile } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { sh } from '../../../lib/script/sh.ts';
import { shellFile } from '../../../lib/script/shell-file.ts';
import { runOn, shells, tempDir } from '../../support/resource-harness.ts';

async function load(source: string) {
  const url = pathToFileURL(`${await tempDir()}/test.sh`);
  await writeFile(url, source);
  return shellFile(url)();
}

test.each([
  ['a header', '# shellcheck shell=sh\n# Greets.\n\nf() { :; }\n', 'f() { :; }'],
  ['an indented comment with a quote', "f() {\n  # It's $(a\n  a\n\t#\n  b\n}", 'f() {\n  a\n  b\n}'],
  ['a comment in a substitution', 'x=$(\n  # )\n  a\n)', 'x=$(\n  a\n)'],
  ['a comment after a case', 'x=$(case a in a) b ;; esac)\n# c\nd', 'x=$(case a in a) b ;; esac)\nd'],
  ['a last line without a newline', 'a\n# b', 'a'],
  ['a comment after a here-document', "cat <<'END'\n#!/bin/sh\nEND\n# a\nb", "cat <<'END'\n#!/bin/sh\nEND\nb"],
  ['a comment after a string', "echo '\n# a'\n# b\nc", "echo '\n# a'\nc"],
])('removes %s', async (_, source, expected) => {
  expect((await load(source)).text).toBe(expected);
});

test.each(['echo "a\n# b\n"', 'cat <<-END\n\t# a\n\tEND', 'echo $# "${1#a}" \\${b} \\` a#b'])(
  'keeps %j as it is',
  async (source) => {
    expect((await load(source)).text).toBe(source);
  },
);

test.each(shells)('%s: a function receives any value as an argument', async (shell) => {
  const value = `it's "$(exit 3)" *\n# text`;
  const { stdout } = await runOn(shell, sh`${await load('show() { printf %s "$1"; }\n# The end.')}; show ${value}`);
  expect(stdout.toString()).toBe(value);
});

test('the file is read once, at the first call', async () => {
  const url = pathToFileURL(`${await tempDir()}/late.sh`);
  const define = shellFile(url);
  expect(define).toThrow(/late\.sh cannot be read/);
  await writeFile(url, 'first');
  expect(define().text).toBe('first');
  await writeFile(url, 'second');
  expect(define().text).toBe('first');
});
