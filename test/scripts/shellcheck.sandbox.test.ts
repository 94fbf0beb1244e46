import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { shellFile } from '../../lib/script/shell-file.ts';
import { withDeclarations } from '../../scripts/shell-declarations.ts';
import { root } from '../architecture/imports.ts';
import { runIn } from '../docs/pages.ts';
import { tempDir } from '../support/resource-harness.ts';

const textOf = (name: string): string => shellFile(pathToFileURL(join(root, 'lib/resources/files', name)))().text;

test('a copy of a file is replaced with its functions and variables', () => {
  const file = 'greet() {\n  name=$1\n  echo "a b=c" --to=all\n}';
  expect(withDeclarations(`${file}\ngreet you`, [file])).toBe('greet() { :; }\nname=$1\ngreet you');
});

test("reports an unset variable of a file's caller, and one that the caller owes to a file", async () => {
  const folder = await tempDir();
  const safePath = textOf('safe-path.sh');
  writeFileSync(join(folder, 'correct.sh'), `${safePath}\nenter_parent /a; echo "$entry"\n`);
  writeFileSync(join(folder, 'typo.sh'), `${safePath}\nenter_parent /a; echo "$entyr"\n`);
  writeFileSync(join(folder, 'unset.sh'), `${textOf('inspect-path.sh')}\n`);
  const { stdout } = await runIn(root, process.execPath, ['scripts/shellcheck.ts', folder]);
  expect(stdout).toContain(`typo.sh:${safePath.split('\n').length + 1}: SC2154 entyr`);
  expect(stdout).toMatch(/unset\.sh:\d+: SC2154/);
  expect(stdout).not.toContain('correct.sh');
});
