import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { read, root, sources } from '../architecture/imports.ts';
import { pages } from './markdown.ts';

// A user's project has no playbooks/upgrade.ts and no docs/ directory, so hints and the manual must not refer to them.
// `init` does write playbooks/site.ts, so the manual may name that file. A hint may not, because a project need not have it.

const playbookNames = readdirSync(join(root, 'playbooks')).map((file) => file.replace(/\.ts$/, ''));
const playbookFile = new RegExp(`tsx playbooks/|(?<![\\w/.-])(\\./)?(playbooks/)?(${playbookNames.join('|')})\\.ts\\b`);
const relativePage = /(?<![\w/.-])(docs\/[\w/-]+|roles\/[\w-]+\/README)\.md/;

const readLines = (files: readonly string[]) =>
  files.flatMap((file) =>
    read(file)
      .split('\n')
      .map((text, i) => ({ at: `${file}:${i + 1}`, text })),
  );

/** test/package checks the help texts and the files that `init` writes. */
const helpTexts = /^(lib\/cli\/(program|.*help)|commands\/(init\/command|secrets\/help))\.ts$/;
const code = readLines(
  sources(['lib', 'kube', 'roles', 'cluster', 'commands']).filter((file) => !helpTexts.test(file)),
).filter(({ text }) => !/^\s*(\/\/|\/?\*)|Usage: |(from |import\()'\./.test(text));
const manual = readLines(pages().filter((page) => /^(docs\/(?!examples\/)|roles\/)/.test(page)));

/** Lines that refer to a playbook's file, not to a command. */
const fileReferences = [
  /^`playbooks\/\w+\.ts`$/,
  /^const defaultPlaybook = /,
  /is seen in `playbooks\/site\.ts`/,
  /((context|given)\.check\(|starter\.get\(|\[)'(playbooks\/)?site\.ts'/,
  /playbooks\/site\.ts`? (runs your playbook|only connects)/,
];

it('hints and the manual name no playbook file that a project lacks', () => {
  const matches = [
    ...code.filter(({ text }) => playbookFile.test(text)),
    ...manual.filter(({ text }) => playbookFile.test(text.replaceAll('playbooks/site.ts', ''))),
  ];
  expect(matches.filter(({ text }) => !fileReferences.some((pattern) => pattern.test(text)))).toEqual([]);
});

it('every `npx konverge NAME` in a hint is a built-in playbook', () => {
  const used = code.flatMap(({ text }) =>
    [...text.matchAll(/npx konverge ([a-z][a-z-]*)/g)].map(([, name = '']) => name),
  );
  expect(used.length).toBeGreaterThan(20);
  expect(used.filter((name) => !playbookNames.includes(name))).toEqual([]);
});

it('a hint names a page by its path in the installed package, and the page exists', () => {
  // Var descriptions appear in the manual itself, and flag descriptions and kube/{bundle,lock}/command.ts are help texts.
  const hints = code.filter(
    ({ at, text }) => !/\.describe\(|\babout: /.test(text) && !/^commands\/(bundle|lock)\/command\.ts/.test(at),
  );
  expect(hints.filter(({ text }) => relativePage.test(text))).toEqual([]);
  const named = hints.flatMap(({ text }) => /node_modules\/konverge\/([\w/-]+\.md)/.exec(text)?.[1] ?? []);
  expect(named.length).toBeGreaterThan(3);
  expect(named.filter((page) => !existsSync(join(root, page)))).toEqual([]);
});

it.each(['npx tsx playbooks/mine.ts', 'type ./playbooks/upgrade.ts', 'run site.ts again', '`playbooks/reset.ts`'])(
  'detects the playbook file in %s',
  (text) => expect(text).toMatch(playbookFile),
);
