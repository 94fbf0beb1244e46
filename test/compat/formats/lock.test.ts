import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { artifactSources, calicoManifest } from '../../../cluster/core/sources.ts';
import { pinChart, pinFile, pinKustomization } from '../../../entries/cluster.ts';
import { sha256 } from '../../commands/lock/project.ts';
import { baseVars, loadFixture } from '../../support/inventory.ts';
import { fixture } from './fixtures.ts';

test.each(['0.5.0', '982a50a9'])('every pin in a lock file of %s is found under its source', async (release) => {
  const files = {
    'all.yaml': baseVars.replace('1.1.12', '1.1.99').replace('3.28.0', '3.28.99'),
    '/konverge.lock': readFileSync(fixture(`${release}/konverge.lock`), 'utf8'),
  };
  const { hosts } = await loadFixture({ files });
  const app = { name: 'app', version: '1.2.3' };
  const found = hosts
    .slice(-1)
    .flatMap(({ vars }) => [
      pinChart(vars, { ...app, repository: 'https://charts.example.test/stable/' }),
      pinChart(vars, { ...app, repository: 'oci://registry.example.test/charts' }),
      pinFile(vars, { url: 'https://user:password@files.example.test/app.yaml?token=abc' }),
      pinKustomization(vars, { url: 'https://git.example.test/app.git//base?ref=v1' }),
      calicoManifest(vars),
      ...Object.values(artifactSources('runc', vars)),
    ]);
  expect(found.map((source) => source.sha256)).toEqual(['a', 'b', 'c', 'd', 'e', 'f', 'g'].map(sha256));
});
