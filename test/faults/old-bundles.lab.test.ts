/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [cluster/features/upgrade, commands/bundle, kube/downloads, kube/releases, playbooks/mirror.ts]
proves:
  Bundles of e6a9f0fa and f414ecc6 install their projects with default versions, from relabelled programs: cluster with stubs
*/

import { hash } from 'node:crypto';
import { rmSync } from 'node:fs';
import { afterEach, beforeAll, expect, test, vi } from 'vitest';
import { knownMinor } from '../../kube/releases/index.ts';
import { minorVersion } from '../../lib/core/version.ts';
import { readBundle } from '../compat/bundles/records.ts';
import { resetHosts } from '../e2e/cluster.ts';
import { expectNoChanges, konverge, project } from '../e2e/project.ts';
import { bundle, kubernetes } from '../lab/layout.ts';
import { createProject, install, setVars } from '../lab/quick-start.ts';
import { checksums, mirroredVersions, parseRelease } from '../lab/releases.ts';
import type { Shape } from '../lab/shape.ts';
import { publishedMirror } from '../lab/variants/upstream.ts';
import { serve } from '../support/file-server.ts';
import { setUpstreamReachable } from './air-gap.ts';
import { bundleFolder, home, packCheckout, packRelease, useOnlyBundle, writeBundle } from './earlier-release.ts';

const shape: Shape = { controlPlane: [bundle.host], workers: [bundle.host] };

/** Lists the default releases of an earlier konverge. The cluster's etcd is stacked, so it needs no archive. */
const listDefaults = (release: string) =>
  readBundle(release, minorVersion(kubernetes.default))
    .map((line) => line.split('  '))
    .flatMap(([sha256 = '', path = '']) => parseRelease(path, sha256).map((one) => ({ ...one, path })))
    .filter(({ name }) => name !== 'etcd');

/**
 * Serves the lab's newest build of each program, relabelled as the default version of that release: the lab has no
 * copies of upstream's archives. Returns the URL that replaces GitHub, and the entries of the var `checksums`.
 */
async function serveRelabelled(release: string) {
  const programs = listDefaults(release).filter(({ arch }) => arch !== undefined);
  const files = await Promise.all(
    programs.map(async ({ name, version, path }) => {
      const asset = path.slice('github'.length);
      const built = asset.replaceAll(version, mirroredVersions(name).at(-1) ?? '');
      const response = await fetch(`${publishedMirror.releases}${built}`);
      if (!response.ok) throw new Error(`the lab's mirror answers ${response.status} for ${built}`);
      return { key: `${name}-${version}`, asset, body: Buffer.from(await response.arrayBuffer()) };
    }),
  );
  const { url } = await serve(Object.fromEntries(files.map(({ asset, body }) => [asset, { body }])));
  return { url, sums: Object.fromEntries(files.map(({ key, body }) => [key, { amd64: hash('sha256', body) }])) };
}

let checkout = '';

beforeAll(() => {
  rmSync(home, { recursive: true, force: true });
  checkout = packCheckout();
});

afterEach(() => setUpstreamReachable(true));

test("the default BuildKit of e6a9f0fa is not today's", () => {
  expect(listDefaults('e6a9f0fa')).toContainEqual(expect.objectContaining({ name: 'buildkit', version: '0.31.2' }));
  expect(knownMinor(kubernetes.default)?.set.buildkit).not.toBe('0.31.2');
});

test.each(['e6a9f0fa', 'f414ecc6'])('the bundle of %s installs its project with default versions', async (release) => {
  const versionOf = (name: string) => listDefaults(release).find((one) => one.name === name)?.version;
  // Calico cannot be relabelled, because its manifest names the tags of its images.
  expect(mirroredVersions('calico-typha')).toContain(versionOf('calico-typha'));

  vi.stubEnv('KONVERGE_LAB_BUNDLE', undefined);
  resetHosts(shape);
  for (const folder of [project, bundleFolder]) rmSync(folder, { recursive: true, force: true });
  createProject(project, packRelease(release), shape, { labNames: true });
  const { url, sums } = await serveRelabelled(release);
  const manifests = Object.entries(checksums()).filter(([key]) => key.startsWith('calico-'));
  setVars(project, {
    versions: { kubernetes: kubernetes.default },
    checksums: { ...Object.fromEntries(manifests), ...sums },
    buildkit: { enabled: true },
  });
  await writeBundle(url);

  install(project, checkout);
  // A host gets the bundle when it is created.
  vi.stubEnv('KONVERGE_LAB_BUNDLE', bundleFolder);
  resetHosts(shape);
  await useOnlyBundle();
  konverge('mirror', '--json');
  const { stdout } = konverge('site', '--json');
  for (const name of ['containerd', 'buildkit'] as const) {
    const isReplaced = versionOf(name) !== knownMinor(kubernetes.default)?.set[name];
    expect(stdout.includes(`using ${name} ${versionOf(name)} from the bundle`)).toBe(isReplaced);
  }
  expectNoChanges('site');
});
