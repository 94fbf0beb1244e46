import { execFile } from 'node:child_process';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import pLimit from 'p-limit';
import { entryPoints, manifest, root } from './entry-points.ts';
import type { Item } from './items.ts';

const limit = pLimit(3);

/** Commands and their flags, from the `--help` of the built program. test/lib/cli/flags-page.sandbox.test.ts ties the help to the parser. */
export async function flagItems(): Promise<readonly Item[]> {
  const playbooks = entryPoints().filter(({ specifier }) => specifier.startsWith('konverge/playbooks/'));
  const items = await Promise.all(playbooks.map(({ specifier }) => commandItems([basename(specifier)])));
  return [...Object.keys(manifest.bin).map((name) => ({ name: `bin ${name}` })), ...items.flat()];
}

async function commandItems(words: readonly string[]): Promise<readonly Item[]> {
  const args = [join(root, 'dist/program.js'), ...words, '--help'];
  const options = { cwd: import.meta.dirname, env: { ...process.env, NO_COLOR: '1' } };
  const { stdout: help } = await limit(() => promisify(execFile)(process.execPath, args, options));
  const name = `command ${words.join(' ')}`;
  const hasSubcommands = words.length === 1 && /^Usage: .* COMMAND \[options\]/m.test(help);
  const subcommands = hasSubcommands ? new Set(help.match(/(?<=^ {2})[a-z]+\b/gm)) : [];
  const below = await Promise.all([...subcommands].map((word) => commandItems([...words, word])));
  return [{ name }, ...flagsIn(help).map((flag) => ({ name: `${name} ${flag}` })), ...below.flat()];
}

/** The flags of the usage line and of the left column, not those that a description mentions. */
function flagsIn(help: string): readonly string[] {
  const listed = help.match(/^Usage.*|^ {2,6}(?:--?[A-Za-z][\w-]*(?: [A-Z]\S*)?(?:, | |$))+/gm) ?? [];
  return listed.flatMap((text) => text.match(/(?<![\w-])--?[A-Za-z][\w-]*/g) ?? []);
}
