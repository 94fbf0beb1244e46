import { execFile, spawn } from 'node:child_process';
import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { writeChecksums } from '../../../commands/bundle/checksums.ts';
import { fetchImage } from '../../../commands/bundle/images.ts';
import { openStore } from '../../../commands/bundle/store.ts';
import { plannedContent, planRole } from '../../../entries/testing.ts';
import { hashFile } from '../../../lib/local/hash-file.ts';
import { bundleVerify } from '../../../roles/bundle-verify/index.ts';
import { containerd } from '../../../roles/containerd/index.ts';
import { mirror } from '../../../roles/mirror/index.ts';
import { containerdBinDir, startContainerd } from '../../support/real-containerd.ts';
import { sources } from '../../support/release-archive.ts';
import { probeOn, tempDir } from '../../support/resource-harness.ts';
import { freePort, startRegistry, waitForUrl } from './registry.ts';

const run = promisify(execFile);

beforeAll(() => void containerdBinDir(), 120_000);

/** Serves the folder with the mirror role's nginx configuration, and returns the address. */
async function startMirror(folder: string, edit = (config: string): string => config): Promise<string> {
  const port = await freePort();
  const text = plannedContent(await planRole(mirror({ folder, port })), '/etc/nginx/konverge-mirror.conf');
  const home = await tempDir();
  writeFileSync(join(home, 'nginx.conf'), edit(text).replace('/run/konverge-mirror.pid', join(home, 'pid')));
  // nginx reads the files as www-data.
  chmodSync(folder, 0o755);
  const child = spawn('nginx', ['-c', join(home, 'nginx.conf')], { stdio: 'ignore' });
  onTestFinished(() => void child.kill());
  await waitForUrl(`http://127.0.0.1:${port}/SHA256SUMS`);
  return `127.0.0.1:${port}`;
}

it('a bundled image can be pulled from nginx under its upstream name and digest', async () => {
  const { address, home, stop } = await startRegistry();
  const folder = await tempDir();
  const warnings: string[] = [];
  const store = openStore(folder, { warn: (line) => warnings.push(line) });
  const ref = `${address}/tool:1.0`;
  vi.stubEnv('HOME', home);
  await fetchImage(store, { ref, names: ['127.0.0.1:1/tool:1.0', ref], archs: ['amd64', 'arm64'] });
  await writeChecksums(folder, store.lock());
  expect(warnings).toEqual([
    expect.stringMatching(
      /^127.*: 127\.0\.0\.1:1\/tool:1\.0: .*connection refused; gave up after 3 attempts: the source is unreachable; used the next source/,
    ),
  ]);

  const mirrorAddress = await startMirror(folder);
  const inspect = (from: string) =>
    run('skopeo', ['inspect', '--tls-verify=false', '--raw', `docker://${from}`], {
      env: { ...process.env, HOME: home },
    });
  const original = await inspect(ref);
  expect(await inspect(`${mirrorAddress}/${ref.replace(':', '_')}`)).toEqual(original);

  // With the registry stopped, only the bundle can serve its name.
  await stop();
  const registries = { _default: { mirrors: [`http://${mirrorAddress}`] } };
  const settings = { version: '1.6.33', source: sources, sandboxImage: 'pause.example/pause:3.9', registries };
  const toml = plannedContent(await planRole(containerd(settings)), '/etc/containerd/certs.d/_default/hosts.toml');
  const hosts = join(await tempDir(), 'certs.d');
  mkdirSync(join(hosts, '_default'), { recursive: true });
  writeFileSync(join(hosts, '_default/hosts.toml'), toml);
  const ctr = await startContainerd('version = 2\n');
  for (const platform of ['linux/amd64', 'linux/arm64']) {
    await ctr('content', 'fetch', '--platform', platform, '--hosts-dir', hosts, ref);
  }
  const content = await ctr('content', 'ls', '-q');
  const digests = [...store.lock().keys()].flatMap(
    (path) => /(?:blobs|manifests)\/([0-9a-f]{64})/.exec(path)?.[1] ?? [],
  );
  expect(digests).toHaveLength(6);
  expect(content.trim().split('\n').toSorted()).toEqual(digests.map((hex) => `sha256:${hex}`).toSorted());
});

it('a client outside the admitted networks gets no file, manifest or blob', async () => {
  const folder = await tempDir();
  const hex = '0'.repeat(64);
  mkdirSync(join(folder, 'images/blobs'), { recursive: true });
  for (const path of ['SHA256SUMS', `images/blobs/${hex}`]) writeFileSync(join(folder, path), '');
  // The test's clients all have loopback addresses.
  const address = await startMirror(folder, (config) => config.replace('allow 127.0.0.0/8;', 'allow 127.0.0.1;'));
  const paths = ['SHA256SUMS', `v2/tool/blobs/sha256:${hex}`, 'v2/tool/manifests/missing'];
  const request = [
    '-s',
    '--noproxy',
    '*',
    '-w',
    '%{stderr}%{http_code} ',
    ...paths.map((path) => `http://${address}/${path}`),
  ];
  const codesFor = async (client: string) => (await run('curl', ['--interface', client, ...request])).stderr;
  expect([await codesFor('127.0.0.1'), await codesFor('127.0.0.2')]).toEqual(['200 200 404 ', '403 403 403 ']);
});

it('bundle-verify refuses an incomplete or corrupt bundle and lists the affected files', async () => {
  const folder = await tempDir();
  const { resources } = await planRole(bundleVerify({ folder }));
  const [resource] = resources;
  if (resource === undefined) throw new Error('the role has no resources');
  const refusal = async () => resource.refuse?.(await probeOn('dash', resource))?.message;
  expect(await refusal()).toBe(`no complete bundle found in ${folder}`);
  const store = openStore(folder, { warn: () => undefined });
  for (const name of ['a', 'b', 'c']) {
    writeFileSync(join(folder, 'new'), name);
    store.put(`files/${name}`, join(folder, 'new'), await hashFile(join(folder, 'new')));
  }
  await writeChecksums(folder, store.lock());
  expect(await refusal()).toBeUndefined();
  writeFileSync(join(folder, 'files/b'), 'x');
  expect(await refusal()).toBe(`the bundle in ${folder} is damaged: files/b`);
  rmSync(join(folder, 'files/c'));
  expect(await refusal()).toBe(`the bundle in ${folder} is damaged: files/b, files/c`);
});
