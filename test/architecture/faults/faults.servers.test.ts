// Walks the ids of all faults. A new one fails this test until it has a case and a row in the manual.

import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { applyProjectSettings } from '../../../lib/cli/check-project.ts';
import { buildProjectManifest } from '../../../lib/cli/project-manifest.ts';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { checkoutWithDeclarations, installIn } from '../../support/install-package.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { root, sources } from '../imports.ts';
import type { FaultCases } from './case.ts';

const read = (path: string) => readFileSync(join(root, path), 'utf8');

const ids = new Set(
  sources(['lib', 'kube', 'applications', 'roles', 'cluster', 'commands']).flatMap((path) =>
    [...read(path).matchAll(/\b(?:fault\(\s*|faultId: )'([a-z-]+)'/g)].map(([, id = '']) => id),
  ),
);

const modules = import.meta.glob<{ cases: FaultCases }>('./*.cases.ts', { eager: true });
const cases: FaultCases = Object.assign({}, ...Object.values(modules).map((each) => each.cases));

test('each fault has a case, and a row in the manual', () => {
  const rows = [...read('docs/reference/faults.md').matchAll(/^\| `([a-z]+(?:-[a-z]+)*)` +\|/gm)].map(([, id]) => id);
  expect(Object.keys(cases).toSorted()).toEqual([...ids].toSorted());
  expect(new Set(rows)).toEqual(new Set(ids));
});

const projects = {
  bare: () => undefined,
  init(folder: string) {
    writeFileSync(join(folder, 'package.json'), buildProjectManifest(folder, root).text);
    copyFileSync(join(root, 'starter/plain/tsconfig.json'), join(folder, 'tsconfig.json'));
  },
};

async function runCase(id: string, prepare: (folder: string) => void) {
  const folder = await tempDir();
  installIn(folder, checkoutWithDeclarations);
  prepare(folder);
  resetProcessRun();
  onTestFinished(resetProcessRun);
  applyProjectSettings(folder);
  return cases[id]?.(folder);
}

describe.each([...ids].toSorted())('%s', (id) => {
  test.each(Object.entries(projects))('fails the project %s', async (_, prepare) => {
    const error = await runCase(id, prepare).then(
      () => undefined,
      (thrown) => thrown,
    );
    expect(`${error?.message} [${error?.details?.id}]`).toContain(`[${id}]`);
  });

  test('is lifted by accept', async () => {
    const manifest = JSON.stringify({ type: 'module', konverge: { accept: [id] } });
    const accepted = runCase(id, (folder) => writeFileSync(join(folder, 'package.json'), manifest));
    await expect(accepted.then(() => 'passed')).resolves.toBe('passed');
  });
});
