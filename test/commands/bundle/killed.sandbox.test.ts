import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { build, type Plugin, transformSync } from 'esbuild';
import { expect, it } from 'vitest';
import { parseChecksums, verifyBundle } from '../../../commands/bundle/checksums.ts';
import { type ServedFile, serve } from '../../support/file-server.ts';
import { debRepository } from '../../support/package-fixtures.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { createSigner, stopGpgAgent } from '../../support/signing.ts';
import { startRegistry } from './registry.ts';
import { createRockyMirror } from './rocky-mirror.ts';
import { baseOs, kubernetes } from './rocky-system.ts';

const tool = Buffer.alloc(3_000_000, 'konverge ');

/** Returns files to serve, by path: a signed repository in which `one` depends on `two`, its key, and a release binary. */
async function createFiles(): Promise<Record<string, ServedFile>> {
  const folder = await tempDir();
  const home = await tempDir();
  const key = await createSigner(home, 'bundle-test');
  const repository = await debRepository(folder, [
    { name: 'one', version: '1.0-1', depends: ['two'] },
    { name: 'two', version: '2.0-1' },
    { name: 'three', version: '3.0-1' },
  ]);
  await key.clearSign(join(repository, 'Release'), join(repository, 'InRelease'));
  await stopGpgAgent(home);
  const served = readdirSync(repository).map((name) => [
    `/deb/${name}`,
    { body: readFileSync(join(repository, name)) },
  ]);
  return {
    ...Object.fromEntries(served),
    '/key.asc': { body: Buffer.from(key.armored) },
    '/github/tool': { body: tool },
  };
}

/** Bundles make-small-bundle.ts into one file, because it is started nine times. */
async function buildProgram(): Promise<string> {
  const outfile = join(await tempDir(), 'small.mjs');
  const entryPoints = [join(import.meta.dirname, 'make-small-bundle.ts')];
  // The bundled code finds package.json and its .sh files relative to its sources.
  const sourceUrls: Plugin = {
    name: 'source-urls',
    setup: (bundler) =>
      bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const define = { 'import.meta.url': JSON.stringify(pathToFileURL(path)) };
        return { contents: transformSync(readFileSync(path, 'utf8'), { loader: 'ts', define }).code };
      }),
  };
  await build({ entryPoints, outfile, plugins: [sourceUrls], bundle: true, platform: 'node', format: 'esm' });
  return outfile;
}

/** Runs the program and returns its stdout. Kills its process group as soon as `until` returns true. */
async function run(home: string, args: readonly string[], until?: () => boolean): Promise<string> {
  const env = { ...process.env, HOME: home };
  const child = spawn(process.execPath, [...args], { detached: true, env });
  const exited = new Promise<string | number | null>((resolve) =>
    child.on('exit', (code, signal) => resolve(signal ?? code)),
  );
  const output = Promise.all([text(child.stdout), text(child.stderr)]);
  const watch = setInterval(() => {
    if (until?.() !== true || child.pid === undefined) return;
    clearInterval(watch);
    process.kill(-child.pid, 'SIGKILL');
  }, 2);
  void exited.then(() => clearInterval(watch));
  const [stdout, stderr] = await output;
  expect({ end: await exited, stderr }).toEqual({
    end: until === undefined ? 0 : 'SIGKILL',
    stderr: expect.any(String),
  });
  return stdout;
}

it('a bundle that is killed at seven points and resumed has the same checksums as an uninterrupted one', async () => {
  const { files: rockyFiles, fingerprint } = await createRockyMirror();
  const served = { ...(await createFiles()), ...rockyFiles };
  const { url, requests } = await serve(served);
  const { address, home } = await startRegistry();
  const sha256 = createHash('sha256').update(tool).digest('hex');
  const [reference, interrupted] = [await tempDir(), await tempDir()];
  const program = await buildProgram();
  const checksums = await run(home, [program, reference, url, address, sha256, fingerprint]);
  const omitted = /^(?:images\/blobs|.*\/repodata)\//;
  expect([...parseChecksums(checksums).keys()].filter((path) => !omitted.test(path))).toEqual([
    'deb/InRelease',
    'deb/Packages',
    'deb/one_1.0-1_all.deb',
    'deb/two_2.0-1_all.deb',
    'github/tool',
    expect.stringMatching(/^images\/127.*tool\/1\.0\.oci-index$/),
    expect.stringMatching(/^images\/manifests\/.*$/),
    expect.stringMatching(/^images\/manifests\/.*$/),
    'key.asc',
    'konverge-bundle.json',
    `${kubernetes}/noarch/kubelet-1.36.4-150500.1.1.noarch.rpm`,
    ...['policy-1.0', 'rocky-release-9.7', 'socat-1.8', 'socat-selinux-1.8'].map(
      (name) => `${baseOs}/noarch/${name}-1.noarch.rpm`,
    ),
    'rocky/RPM-GPG-KEY-Rocky-9',
  ]);

  const args = [program, interrupted, url, address, sha256, fingerprint];
  const hasRequested = (path: string) => () =>
    requests.slice(before).some((request) => request.startsWith(`GET ${path}`));
  let before = requests.length;
  // Leave a partial download for the next run to resume.
  served['/github/tool'] = { body: tool, stallAt: 1_000_000 };
  const partialSize = () =>
    statSync(join(interrupted, '.unfinished/github_tool'), { throwIfNoEntry: false })?.size ?? 0;
  await run(home, args, () => partialSize() > 0);
  served['/github/tool'] = { body: tool };
  for (const path of ['/deb/InRelease', '/deb/Packages', '/deb/one', `/${baseOs}/repodata`, `/${baseOs}/noarch`]) {
    before = requests.length;
    await run(home, args, hasRequested(path));
  }
  const isPullingImages = () => readdirSync(join(interrupted, '.unfinished')).some((name) => name.startsWith('image-'));
  await run(home, args, isPullingImages);
  expect(existsSync(join(interrupted, 'SHA256SUMS'))).toBe(false);
  expect(await run(home, args)).toBe(checksums);
  expect(await verifyBundle(interrupted)).toEqual([]);
  expect(requests.filter((request) => /^GET \/github\/tool bytes=\d+-/.test(request))).toHaveLength(1);
  expect(readdirSync(interrupted).toSorted()).toEqual(readdirSync(reference).toSorted());
});
