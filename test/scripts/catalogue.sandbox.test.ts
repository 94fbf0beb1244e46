import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { mirrorVar } from '../../cluster/core/mirrors.ts';
import { openNetwork } from '../../commands/lock/http.ts';
import { knownMinors } from '../../kube/releases/index.ts';
import { minorVersion, parseVersion } from '../../lib/core/version.ts';
import { proposeReleases } from '../../scripts/catalogue/propose.ts';
import { listDefaults } from '../../scripts/catalogue/releases.ts';
import { useShortSleep } from '../support/flaky-server.ts';
import { tempDir } from '../support/resource-harness.ts';

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const later = (version: string, steps: number): string =>
  `${minorVersion(version)}.${parseVersion(version).patch + steps}`;
const index = (...versions: string[]): string =>
  versions
    .map((version) => `Package: kubeadm\nVersion: ${version}-1.1\n\nPackage: cri-tools\nVersion: 9.0.0-1.1\n`)
    .join('\n');

/** Starts a stub of all sources on loopback. It has the defaults, and each file contains its URL. */
async function startSources() {
  vi.stubEnv('no_proxy', '*');
  const files = new Map<string, string | number>();
  const server = createServer(({ url = '' }, response) => {
    const reply = files.get(`${base}${url}`) ?? 404;
    response.writeHead(typeof reply === 'number' ? reply : 200).end(String(reply));
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const base = `http://127.0.0.1:${z.object({ port: z.number() }).parse(server.address()).port}`;
  const mirror = mirrorVar.parse({
    kubernetesPackages: `${base}/kubernetes`,
    imageRepository: 'registry.test',
    releases: `${base}/github`,
    calicoManifests: `${base}/calico`,
    rewrite: { 'https://get.helm.sh': `${base}/helm` },
  });
  const defaults = listDefaults(mirror);
  const urls = defaults.flatMap(({ version, listFiles }) => listFiles(version).flatMap((file) => file.urls));
  expect(urls.filter((url) => !url.startsWith(base))).toEqual([]);
  for (const url of urls) files.set(url, url);
  const indexUrl = (minor: string): string => `${base}/kubernetes/v${minor}/deb/Packages`;
  for (const [minor, { set }] of knownMinors()) files.set(indexUrl(minor), index(set.kubernetes));

  /** Sets the replies for a later release of the newest default of `key`, in the order of its files. */
  function publish(key: string, steps: number, replies: readonly (number | undefined)[] = []) {
    const { version = '', listFiles } = defaults.findLast((entry) => entry.key === key) ?? {};
    const published = (listFiles?.(later(version, steps)) ?? []).flatMap((file) => file.urls);
    for (const [i, url] of published.entries()) files.set(url, replies[i] ?? url);
    return { from: version, to: later(version, steps), sums: published.map(sha256) };
  }
  return { files, mirror, indexUrl, publish };
}

test('proposes the newest complete patch releases, and reports what it could not check', async () => {
  await useShortSleep();
  const { files, mirror, indexUrl, publish } = await startSources();
  const [first, afterGap] = [publish('containerd', 1), publish('containerd', 3)];
  const calico = publish('calico', 1);
  publish('runc', 1, [undefined, 404]);
  publish('nerdctl', 1, [503]);
  publish('buildkit', 0, [404]);
  const kubernetes = knownMinors().at(-1)?.[1].set.kubernetes ?? '';
  const nextMinor = `1.${parseVersion(kubernetes).minor + 1}`;
  files.set(indexUrl(minorVersion(kubernetes)), index(later(kubernetes, 10), later(kubernetes, 1)));
  files.set(indexUrl(nextMinor), index(`${nextMinor}.0`));

  const results = await proposeReleases(openNetwork({}, await tempDir()), mirror);

  const rows = [first, afterGap].flatMap(({ to, sums }) =>
    ['amd64', 'arm64'].map((arch, i) => `  containerd: ['${to}', '${arch}', '${sums[i]}'],`),
  );
  expect(results.flatMap(({ proposal }) => proposal?.split('\n') ?? [])).toEqual([
    `kubernetes ${kubernetes} -> ${later(kubernetes, 10)}`,
    `kubernetes ${nextMinor}.0 needs a new entry`,
    `containerd ${first.from} -> ${afterGap.to}`,
    ...rows,
    `calico ${calico.from} -> ${calico.to}`,
    `  calico: '${calico.to}': '${calico.sums[0]}',`,
    `  calico-typha: '${calico.to}': '${calico.sums[1]}',`,
  ]);
  expect(results.flatMap(({ failures }) => failures)).toEqual([
    expect.stringMatching(/buildkit.*HTTP 404/),
    expect.stringMatching(/nerdctl.*HTTP 503/),
  ]);
});
