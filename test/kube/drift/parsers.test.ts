import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { parseLogin, printKubeconfigs, splitKubeconfigs } from '../../../kube/drift/kubeconfigs.ts';
import { parseDryRun } from '../../../kube/drift/rendered-objects.ts';
import { runOn, tempDir } from '../../support/resource-harness.ts';

test('the objects of a dry run are read in both layouts, whatever their text', async () => {
  const text = fc
    .array(fc.constantFrom('[dryrun] x', 'a: b', '', '\tc', '---'))
    .map((rows) => `x\n${rows.join('\n')}\nx\n`);
  const property = fc.property(fc.array(text), fc.constantFrom('', '\t'), (texts, indent) => {
    const objects = texts.map((value) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'a' },
      data: { value },
    }));
    const log = objects.map(
      (object) =>
        `[dryrun] Would perform action CREATE on resource "configmaps"\n[dryrun] Attached object:\n${stringify(object).replaceAll(/^(?=.)/gm, indent)}[addons] Applied\n`,
    );
    expect(parseDryRun(log.join(''))).toEqual(objects);
  });
  await fc.assert(property, { seed: 1, numRuns: 30 });
});

test('no layout of a kubeconfig lets a credential leave the host', async () => {
  const path = join(await tempDir(), 'conf');
  const rows = [
    '    token: KEY',
    '- client-key-data: KEY',
    '  KEY',
    '# KEY',
    '  - KEY',
    '  user: { token: KEY }',
    '{"token":"KEY"}',
    'users:',
  ];
  const property = fc.property(fc.shuffledSubarray(rows, { minLength: 4 }), async (lines) => {
    writeFileSync(path, lines.join('\n'));
    const output = (await runOn('dash', printKubeconfigs([path, `${path}.absent`]))).stdout.toString();
    expect(output).not.toContain('KEY');
    expect([...splitKubeconfigs(output)].map(([file, text]) => [file, parseLogin(text)])).toEqual([[path, undefined]]);
  });
  await fc.assert(property, { seed: 1, numRuns: 10 });
});
