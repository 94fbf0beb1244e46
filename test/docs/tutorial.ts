import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../architecture/imports.ts';
import { filesOf, page, repository } from './pages.ts';

/** The project and the commands of docs/deploy-an-application.md, for the tests that follow it. */

export const tutorial = page('deploy-an-application.md');

const [, encrypt = '', deploy = '', breakRelease = '', runTest = '', savePlan = '', applyPlan = ''] = [
  ...tutorial.matchAll(/^```sh\n([\s\S]*?)^```$/gm),
].map(([, block = '']) => block);

/** The page's shell blocks, after the one that creates the project. */
export const commands = { encrypt, deploy, breakRelease, runTest, savePlan, applyPlan };

export const program = 'node_modules/konverge/dist/program.js';

/** A stub of npx that starts the checkout's programs, and answers the prompt for the token. */
export const npxStub = `name=$1; shift
[ "$name" = tsx ] && exec '${process.execPath}' --import tsx "$@"
echo example-token | '${process.execPath}' ${program} "$@"`;

/** Creates the project of the page, given its text with the test's hosts. The caller must remove it. */
export function createProject(text: string): string {
  const starter = ['tsconfig.json', 'register.ts'].map(
    (path) => [path, readFileSync(join(root, 'starter/plain', path), 'utf8')] as const,
  );
  const manifest = JSON.stringify({ type: 'module', konverge: { id: 'shop' } });
  return repository(new Map([...starter, ['package.json', manifest], ...filesOf(text)]));
}

/** Returns the commands that add a working release. */
export const addRelease = (version: string): string => `mkdir roles/shop/files/${version}
sed 's/1[.]0[.]0/${version}/' roles/shop/files/1.0.0/server.py >roles/shop/files/${version}/server.py`;

/** Returns the command that sets the version in a vars file. */
export const setVersion = (file: string, version: string): string =>
  `sed -i 's/version: .*/version: ${version}/' ${file}`;
