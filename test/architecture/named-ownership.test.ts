// An existing path keeps a mode or owner that is not named, so built-in code names all three to repair drift.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root, sources } from './imports.ts';

const factories = ['file', 'envFile', 'directory', 'tree', 'download', 'mirroredDownload', 'programDownload'];

/** The calls that get their attributes in another way. */
const exceptions = {
  'applications/certificates/certificate.ts': ['file'], // It always writes as if the path were new.
  'applications/certificates/key-pair.ts': ['file', 'file'], // The owner depends on whether the run has root.
  'applications/certificates/parts.ts': ['file'], // It only describes the path to `takeover`.
  'kube/addons/kustomization.ts': ['tree'], // It is in a private cache, and an owner would change its digest.
};

/** Returns the text from `start` to the parenthesis that closes the call. */
function readArguments(text: string, start: number) {
  let depth = 1;
  let end = start;
  for (; depth > 0 && end < text.length; end++) depth += { '(': 1, ')': -1 }[text[end] ?? ''] ?? 0;
  return text.slice(start, end);
}

const namesAll = (options: string) =>
  /\b(rootFile|rootDirectory|ownedBy)\b/.test(options) ||
  ['mode', 'owner', 'group'].every((key) => new RegExp(`\\b${key}\\b`).test(options));

function listCalls(path: string) {
  const text = readFileSync(join(root, path), 'utf8').replaceAll(/^\s*(\/?\*|\/\/).*/gm, '');
  const imports =
    text.match(/^import \{[^}]*\} from '[^']*(lib\/index|lib\/internal|files\/[\w-]+)\.ts'/gm)?.join() ?? '';
  return factories
    .filter((name) => new RegExp(`[{ ]${name}[, ]`).test(imports))
    .flatMap((name) =>
      [...text.matchAll(new RegExp(`(?<![.\\w])${name}\\((?!\\))`, 'g'))].map((call) => ({
        path,
        name,
        isNamed: namesAll(readArguments(text, call.index + call[0].length)),
      })),
    );
}

test('built-in roles, commands and resources name the mode, owner and group of each path', () => {
  const calls = sources(['lib/resources', 'roles', 'kube', 'cluster', 'commands', 'playbooks', 'applications']).flatMap(
    listCalls,
  );
  expect(calls.length).toBeGreaterThan(50);

  const unnamed = calls.filter(({ isNamed }) => !isNamed).map(({ path, name }) => `${path}: ${name}`);
  const expected = Object.entries(exceptions).flatMap(([path, names]) => names.map((name) => `${path}: ${name}`));
  expect(unnamed.toSorted()).toEqual(expected);
});
