// A program that follows the manual of the last release keeps working: its starters, examples and code blocks compile
// and validate with the packed package of the checkout.

import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { root } from '../../architecture/imports.ts';
import { typeProblems } from '../../docs/pages.ts';
import { packInto, shell, succeed, writeFiles } from '../../package/project.ts';
import { ansibleEnvironment } from '../../support/ansible.ts';
import { installIn } from '../../support/install-package.ts';
import { buildLastRelease, hasLastRelease, lastRelease } from '../releases.ts';
import { importAll, listApiNames } from './api-names.ts';
import { createClusters, createProjects, type Project } from './projects.ts';
import { standInVariables } from './stand-ins.ts';

const top = realpathSync(mkdtempSync(join(tmpdir(), 'konverge-manual-')));
afterAll(() => rmSync(top, { recursive: true }));

/** Unpacks the package into node_modules. Its dependencies are those of the checkout. */
async function installPackage(): Promise<void> {
  const folder = join(top, 'node_modules/konverge');
  installIn(top);
  rmSync(folder);
  mkdirSync(folder);
  await succeed(folder, `tar -xzf '${await packInto(top)}' --strip-components 1`);
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
}

// The types are checked in a few compiler runs instead.
const environment = () => ({ ...ansibleEnvironment(), ...standInVariables, KONVERGE_TYPE_CHECK: '0' });

/** Creates the project's secrets, and validates each playbook as a program. Returns the output of those that fail. */
async function listFailures({ folder, setup, playbooks }: Project): Promise<readonly string[]> {
  const env = { ...environment(), HOME: folder };
  const program = `node ${top}/node_modules/konverge/dist/program.js <<<example-token`;
  for (const line of setup) await succeed(folder, line.replace('npx konverge', program), env);

  const failures: string[] = [];
  for (const playbook of playbooks) {
    const { code, stdout, stderr } = await shell(folder, `node --import tsx ${playbook} --validate`, env);
    if (code !== 0 || !stdout.includes('No host was contacted')) failures.push(`${playbook}: ${stdout}${stderr}`);
  }
  return failures;
}

describe.runIf(hasLastRelease())(`[needs the git history] the manual of ${lastRelease}`, async () => {
  if (!hasLastRelease()) return;
  const release = await buildLastRelease();
  const names = listApiNames(release);
  const projects = createProjects(release, top, names);
  const clusters = createClusters(release, top);
  writeFiles(top, [['api.ts', importAll(names)]]);

  beforeAll(installPackage, 600_000);

  test('has code and names for this test', () => {
    const shown = names.map(({ entryPoint, name }) => `${entryPoint} ${name}`);
    expect(shown).toEqual(expect.arrayContaining(['konverge file', 'konverge Probe', 'konverge/testing planRole']));
    expect(projects.flatMap(({ modules }) => modules).length).toBeGreaterThan(50);
    expect(clusters.length).toBeGreaterThan(30);
  });

  test('each value of its API reference can be imported', async () => {
    expect(await shell(top, 'node api.ts')).toMatchObject({ code: 0, stderr: '' });
  });

  test('its code compiles, and so does each name of its API reference', async () => {
    // A register.ts changes the types for a whole compilation. The other projects share one.
    const { separate = [], shared = [] } = Object.groupBy(
      projects.map(({ folder }) => folder),
      (folder) => (existsSync(join(folder, 'register.ts')) ? 'separate' : 'shared'),
    );
    const config = JSON.parse(readFileSync(join(release, 'starter/plain/tsconfig.json'), 'utf8'));
    writeFiles(top, [['tsconfig.json', JSON.stringify({ ...config, include: ['api.ts', ...shared] })]]);

    for (const folder of [top, ...separate]) expect.soft(await typeProblems(folder), folder).toBe('');
  });

  const withPlaybooks = projects.filter(({ playbooks }) => playbooks.length > 0);
  test.for(withPlaybooks.map((project) => [project.source, project] as const))(
    'the playbooks of %s validate',
    async ([, project]) => expect(await listFailures(project)).toEqual([]),
  );

  test('the other TypeScript blocks and the vars validate', async () => {
    const files = [...projects, ...clusters].flatMap(({ folder, modules }) =>
      modules.map((path) => join(folder, path)),
    );
    cpSync(join(import.meta.dirname, 'validate-modules.mjs'), join(top, 'validate-modules.mjs'));
    const output = await succeed(top, `node --import tsx validate-modules.mjs ${files.join(' ')} 2>&1`, environment());

    const outputs = output.split(/(?<=^exit \w+\n)/m);
    expect(outputs).toHaveLength(files.length);
    for (const [i, text] of outputs.entries())
      expect.soft(/No host was contacted.*^exit 0$/ms.test(text), `${files[i]}\n${text}`).toBe(true);
  });
});
