import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, expect, it, vi } from 'vitest';
import { verifyBundle } from '../../../commands/bundle/checksums.ts';
import { nativeArch, type Sources } from '../../../commands/bundle/context.ts';
import { makeBundle } from '../../../commands/bundle/make.ts';
import { openStore } from '../../../commands/bundle/store.ts';
import type { Pinned } from '../../../lib/core/pins.ts';
import { secret } from '../../../lib/index.ts';
import type { NeededWorkload } from '../../../lib/resources/needs.ts';
import { installClusterPrograms } from '../../support/api-server.ts';
import { type ServedFile, serve } from '../../support/file-server.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { sha256 } from '../lock/project.ts';
import { startRegistry } from './registry.ts';

let helmDir: string;
beforeAll(async () => {
  helmDir = join((await installClusterPrograms()).helm, '3.19.0');
}, 600_000);

const pod = (name: string, field: string, image: string, annotations = '{}'): string =>
  `---\n{ apiVersion: v1, kind: Pod, metadata: { name: ${name}, annotations: ${annotations} }, spec: { ${field}: [{ image: '${image}' }] } }\n`;

const chartFiles = {
  'app/Chart.yaml': 'apiVersion: v2\nname: app\nversion: 1.0.0\n',
  'app/templates/pods.yaml': `${pod('a', 'initContainers', '{{ required "set image" .Values.image }}')}
${pod('b', 'containers', 'hook.test/{{ .Release.Namespace }}:{{ .Capabilities.KubeVersion.Version }}', '{ helm.sh/hook: pre-install }')}
{{ if .Release.IsUpgrade }}
${pod('c', 'containers', 'upgrade.test/job:1')}
{{ end }}`,
};

/** Returns a gzipped archive of these files, and leaves them in the folder. */
function pack(folder: string, files: Readonly<Record<string, string>>): Buffer {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return execFileSync('tar', ['-czC', folder, ...Object.keys(files)]);
}

async function setUp() {
  const [folder, work] = [await tempDir(), await tempDir()];
  const files: Record<string, ServedFile> = {};
  const { url, requests } = await serve(files);
  const publish = (kind: Pinned['kind'], name: string, body: Buffer): Pinned => {
    files[`/${name}`] = { body };
    const source = { url: `${url}/${name}` };
    return { kind, name, sha256: sha256(body), sources: [kind === 'charts' ? { chart: source } : source] };
  };
  const warnings: string[] = [];
  const make = async (workloads: readonly NeededWorkload[], pinned: readonly Pinned[], more: Partial<Sources> = {}) => {
    const store = openStore(folder, { warn: (line) => warnings.push(line) });
    const system = { family: 'debian', arch: 'amd64', archives: [] } as const;
    const sources = { override: '', pathOf: () => undefined, urlsOf: () => [], namesOf: () => [], ...more };
    await makeBundle(store, [{ system, needs: [{ workloads }, { workloads }] }], sources, pinned);
    return [...store.lock().keys()].toSorted();
  };
  return { folder, work, files, requests, publish, warnings, make };
}

it('a bundle has a chart, a manifest, helm and the images that they render; a second run downloads nothing', async () => {
  const { folder, work, requests, publish, warnings, make } = await setUp();
  const registry = await startRegistry();
  const raw = execFileSync('skopeo', [
    'inspect',
    '--raw',
    '--tls-verify=false',
    `docker://${registry.address}/tool:1.0`,
  ]);
  const chart = publish('charts', 'app.tgz', pack(work, chartFiles));
  const guesses = '---\n{ kind: ConfigMap, data: { helperImage: "helper.test/a:1", otherImage: "absent.test/a:1" } }';
  const manifest = publish(
    'files',
    'app.yaml',
    Buffer.from(pod('d', 'containers', `digest.test/a@sha256:${sha256(raw)}`) + guesses),
  );
  // A stub of the release archive, which starts the real helm.
  const helmArchive = pack(work, { [`linux-${nativeArch()}/helm`]: `#!/bin/sh\nexec ${helmDir}/helm "$@"\n` });
  const helm = publish('releases', `helm-3.19.0/${nativeArch()}`, helmArchive);
  const pinned = [chart, manifest, helm, publish('releases', 'unused-1.0.0/amd64', Buffer.from('unused'))];
  const workloads = [
    { chart: { sha256: chart.sha256 }, release: 'app', namespace: 'apps', values: { image: secret('busybox:1') } },
    { manifest: { sha256: manifest.sha256 } },
  ];
  const sources: Partial<Sources> = {
    namesOf: (ref) => [`${registry.address}/${ref.startsWith('absent') ? 'absent' : 'tool'}:1.0`],
    registryOf: () => ({ isInsecure: true, login: { user: 'me', password: secret('not needed') } }),
    kubernetes: '1.34.3',
  };
  const paths = await make(workloads, pinned, sources);
  expect(paths.filter((path) => !/^images\/(blobs|manifests)\//.test(path))).toEqual([
    'images/docker.io/library/busybox/1.oci-index',
    'images/helper.test/a/1.oci-index',
    'images/hook.test/apps/v1.34.3.oci-index',
    'images/upgrade.test/job/1.oci-index',
    'konverge-bundle.json',
    ...[`pinned/${chart.sha256}.tgz`, `pinned/${manifest.sha256}`, `pinned/${helm.sha256}`].toSorted(),
  ]);
  expect(warnings).toEqual([expect.stringContaining('absent.test/a:1')]);
  expect(await verifyBundle(folder)).toEqual([]);
  const checksums = readFileSync(join(folder, 'SHA256SUMS'), 'utf8');
  await registry.stop();
  await make(workloads, pinned, sources);
  expect([requests.length, readFileSync(join(folder, 'SHA256SUMS'), 'utf8')]).toEqual([3, checksums]);
});

it('refuses content that differs from its pin, and takes it from a source that has the right one', async () => {
  const { files, publish, make } = await setUp();
  const [manifest, copy] = [publish('files', 'a', Buffer.from('a: 1')), publish('files', 'b', Buffer.from('a: 1'))];
  files['/a'] = { status: 404 };
  await expect(make([], [manifest])).rejects.toMatchObject({ details: { said: expect.stringContaining('HTTP 404') } });
  files['/a'] = { body: Buffer.from('a: 2') };
  await expect(make([], [manifest])).rejects.toThrow(`got ${sha256('a: 2')}, expected ${manifest.sha256}`);
  expect(await make([], [manifest], { mirrorsOf: (source) => [source, ...copy.sources] })).toContain(
    `pinned/${manifest.sha256}`,
  );
});

it('fails if a chart is missing or cannot be rendered, or a container has an image that cannot be pulled', async () => {
  const { work, make } = await setUp();
  pack(work, chartFiles);
  vi.stubEnv('PATH', `${helmDir}:${process.env['PATH']}`);
  const release = { release: 'app', namespace: 'apps', values: {} };
  await expect(make([{ ...release, chart: { sha256: sha256('absent') } }], [])).rejects.toMatchObject({
    code: 'BadInput',
  });
  await expect(make([{ ...release, chart: { folder: join(work, 'app') } }], [])).rejects.toMatchObject({
    details: { said: expect.stringContaining('set image') },
  });
  const workloads = [{ manifest: { text: pod('a', 'containers', 'absent.test/a:1') } }];
  await expect(make(workloads, [])).rejects.toThrow('absent.test/a:1: pull failed');
  expect(await make(workloads, [], { skippedImages: ['absent.test/*'] })).toEqual(['konverge-bundle.json']);
});
