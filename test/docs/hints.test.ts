import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { read, root, sources } from '../architecture/imports.ts';
import { pages } from './markdown.ts';

// A user's project has no playbooks/upgrade.ts and no docs/ folder. Hints and the manual name what it does have.

const names = readdirSync(join(root, 'playbooks')).map((file) => file.replace(/\.ts$/, ''));
const playbookFile = new RegExp(`tsx playbooks/|(?<![\\w/.-])(\\./)?(playbooks/)?(${names.join('|')})\\.ts\\b`);
const relativePage = /(?<![\w/.-])(docs\/[\w-]+|roles\/[\w-]+\/README)\.md/;

const linesOf = (files: readonly string[]) =>
  files.flatMap((file) =>
    read(file)
      .split('\n')
      .map((text, i) => ({ at: `${file}:${i + 1}`, text })),
  );

/** Help texts and the files that `init` writes are tested in an installed package. */
const helpTexts = /^lib\/command\/(init|program|.*help)\.ts$/;
const code = linesOf(sources(['lib', 'roles', 'cluster', 'releases']).filter((file) => !helpTexts.test(file))).filter(
  ({ text }) => !/^\s*(\/\/|\/?\*)|Usage: |(from |import\()'\./.test(text),
);
const manual = linesOf(pages().filter((page) => /^(docs|roles)\//.test(page)));

/** Lines that mean the file itself, not a command. */
const aboutFiles = [/^`playbooks\/\w+\.ts`$/, /is seen in `playbooks\/site\.ts`/, /eyes\.check\('site\.ts'\)/];

it('hints and the manual run a playbook as `npx konverge NAME`', () => {
  const found = [...code, ...manual].filter(({ text }) => playbookFile.test(text));
  expect(found.filter(({ text }) => !aboutFiles.some((pattern) => pattern.test(text)))).toEqual([]);
});

it('every `npx konverge NAME` in a hint is a playbook of the package', () => {
  const used = code.flatMap(({ text }) =>
    [...text.matchAll(/npx konverge ([a-z][a-z-]*)/g)].map(([, name = '']) => name),
  );
  expect(used.length).toBeGreaterThan(20);
  expect(used.filter((name) => !names.includes(name))).toEqual([]);
});

it('a hint names a page by its path in the installed package, and the page exists', () => {
  // The descriptions of vars are printed in the manual itself; the help of `bundle` is a help text.
  const hints = code.filter(({ at, text }) => !text.includes('.describe(') && !at.startsWith('lib/cli/bundle.ts'));
  expect(hints.filter(({ text }) => relativePage.test(text))).toEqual([]);
  const named = hints.flatMap(({ text }) => /node_modules\/konverge\/([\w/-]+\.md)/.exec(text)?.[1] ?? []);
  expect(named.length).toBeGreaterThan(3);
  expect(named.filter((page) => !existsSync(join(root, page)))).toEqual([]);
});

it.each(['npx tsx playbooks/mine.ts', 'type ./playbooks/upgrade.ts', 'run site.ts again', '`playbooks/reset.ts`'])(
  'finds %s',
  (text) => expect(text).toMatch(playbookFile),
);
