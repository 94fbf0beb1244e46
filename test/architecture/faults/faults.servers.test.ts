// Walks the ids of all faults. A new one fails this test until it has a case.

import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { applyProjectSettings } from '../../../lib/cli/check-project.ts';
import { buildProjectManifest } from '../../../lib/cli/project-manifest.ts';
import { readProjectSettings } from '../../../lib/cli/project-settings.ts';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { checkoutWithDeclarations, installIn } from '../../support/install-package.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { root } from '../imports.ts';
import type { FaultCases } from './case.ts';
import { faultIds } from './ids.ts';

const modules = import.meta.glob<{ cases: FaultCases }>('./*.cases.ts', { eager: true });
const cases: FaultCases = Object.assign({}, ...Object.values(modules).map((each) => each.cases));

test('each fault has a case', () => {
  expect(new Set(Object.keys(cases))).toEqual(faultIds);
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

test.each(Object.entries(projects))('the project %s has no setting but its identity', async (_, prepare) => {
  const folder = await tempDir();
  prepare(folder);
  expect(readProjectSettings(folder)).toEqual({ settings: { accepted: [], identity: expect.anything() }, unknown: [] });
});

/** A case that takes no folder gets only these settings, so it would be the same in both projects. */
const projectsOf = (id: string) => Object.entries(cases[id]?.length === 0 ? { bare: projects.bare } : projects);

describe.each([...faultIds].toSorted())('%s', (id) => {
  test.each(projectsOf(id))('fails the project %s', async (_, prepare) => {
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
