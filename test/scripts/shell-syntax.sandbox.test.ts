import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repositoryCheck } from '../../lib/resources/packages/repo-check.ts';
import { quote, sh } from '../../lib/script/sh.ts';
import { findSyntaxErrors } from '../../scripts/shell-syntax.ts';
import { root } from '../architecture/imports.ts';
import { runOn, tempDir } from '../support/resource-harness.ts';
import { oldestBashPath } from '../support/shells.ts';

/** Returns the shells that reject the script. */
async function rejectedBy(text: string) {
  const errors = await findSyntaxErrors([{ origin: 'test', text }]);
  return [...new Set(errors.map((error) => /^test: (.*) cannot parse/.exec(error)?.[1]))];
}

const nestedCase = 'x=$(case a in a) case b in b) echo 1 ;; esac ;; c) echo 2 ;; esac)';

test("the tests' bash is 5.1", async () => {
  expect(String((await runOn('bash --posix', sh`echo "$BASH_VERSION"`)).stdout)).toMatch(/^5\.1\./);
});

test('finds the line of the repository check that bash 5.1 could not run up to 0.18.2', async () => {
  const key = { url: 'https://example.com/key' };
  const { text } = repositoryCheck('kubernetes', {
    deb: { uri: 'https://example.com/deb/', suite: '/', key },
    rpm: { baseurl: 'https://example.com/rpm/', key },
  }).script;
  const former = text.replace(
    /offered_keys\(\) \{ ([^]*); \}\noffers=\$\(offered_keys\)/,
    (_, body) => `offers=$(${body})`,
  );
  expect(former).not.toBe(text);
  expect(await rejectedBy(text)).toEqual([]);
  expect(await rejectedBy(former)).toEqual(['bash 5.1']);
});

test.each([
  ['a substitution', `y=$(echo "$(${nestedCase})")`],
  ['backticks', `y=\`${nestedCase}\``],
  ['a default value', `echo "\${y:-$(echo "$(${nestedCase})")}"`],
  ['eval', `( eval ${quote(` ${nestedCase}`)} )`],
  ['sh -c inside sh -c', `sh -c ${quote(`setsid /bin/sh -ec ${quote(`echo 'a b'; ${nestedCase}`)}`)}`],
  ['a variable that a shell runs later', `job=${quote(nestedCase)}; sh -c "$job"`],
  ['a quoted here-document', `sh <<'END'\n${nestedCase}\nEND`],
  ['a substitution in a here-document', `cat <<END\nit's $(${nestedCase})\nEND`],
])('finds an error in %s, which bash -n does not', async (_, text) => {
  expect(spawnSync(oldestBashPath, ['--posix', '-n'], { input: text }).status).toBe(0);
  expect(await rejectedBy(text)).toEqual(['bash 5.1']);
});

test.each([
  ['a bashism', 'a=(1 2)', ['dash']],
  ['a bashism for sh -c', "sh -c 'a=(1 2)'", ['dash']],
  [
    'a function name that only dash accepts',
    'function() { :; }',
    expect.arrayContaining(['bash 5.1', "the machine's bash"]),
  ],
  ['a bashism for bash', "bash -c 'a=(1 2)\necho $(a)'", []],
  ['an awk program', "awk '{ print $(NF - 1) }\nEND { if (a) exit }'", []],
  ['a comment', `# ${nestedCase}`, []],
  ['a script that is marked as invalid', 'if then # invalid on purpose', []],
])('judges %s', async (_, text, shells) => {
  expect(await rejectedBy(text)).toEqual(shells);
});

test('a child process saves what it sends over a connection, at any size', async () => {
  const folder = await tempDir();
  const program = `import { connectLocal } from './lib/connection/index.ts';
import { sh } from './lib/script/sh.ts';
const session = await connectLocal();
await session.run([sh\`cat >/dev/null; : \${'a '.repeat(50_000)}\`], { prelude: sh\`: prelude\`, stdin: Buffer.from('#!/bin/sh\\ninstalled') });
await session.close();`;
  const preload = ['--require', './test/support/collect-scripts-preload.cjs'];
  const env = { ...process.env, NODE_OPTIONS: '', KONVERGE_SCRIPTS: folder };
  const args = [...preload, '--import', 'tsx', '--input-type=module', '--eval', program];
  expect(spawnSync(process.execPath, args, { cwd: root, env, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stderr: '',
  });

  const saved = readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8').replace(/.*\n/, ''));
  expect(saved).toContain(`: prelude\ncat >/dev/null; : '${'a '.repeat(50_000)}'\n`);
  expect(saved).toContain('#!/bin/sh\ninstalled\n');
  expect(saved).toContainEqual(expect.stringMatching(/^exec sh -c /));
});
