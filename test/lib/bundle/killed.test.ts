import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { build } from 'esbuild';
import { expect, it } from 'vitest';
import { parseChecksums, verifyBundle } from '../../../lib/bundle/checksums.ts';
import { type ServedFile, serve } from '../../support/file-server.ts';
import { debRepository } from '../../support/package-fixtures.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { createSigner, stopGpgAgent } from '../../support/signing.ts';
import { startRegistry } from './registry.ts';
import { createRockyMirror } from './rocky-mirror.ts';
import { baseOs, kubernetes } from './rocky-system.ts';

const tool = Buffer.alloc(3_000_000, 'konverge ');

/** A signed repository with `one`, which needs `two`; a release file; the key. By their paths on a server. */
async function files(): Promise<Record<string, ServedFile>> {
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

/** small.ts as one file: it is started nine times. */
async function program(): Promise<string> {
  const outfile = join(await tempDir(), 'small.mjs');
  const entryPoints = [join(import.meta.dirname, 'make-small-bundle.ts')];
  // The bundled code finds package.json relative to its source.
  const define = {
    'import.meta.url': JSON.stringify(new URL('../../../lib/core/package-version.ts', import.meta.url)),
  };
  await build({ entryPoints, outfile, define, bundle: true, platform: 'node', format: 'esm' });
  return outfile;
}

/** Runs it, and with `until` kills it and all that it has started as soon as that is true. @returns what it printed */
async function run(home: string, args: readonly string[], until?: () => boolean): Promise<string> {
  const env = { ...process.env, HOME: home };
  const child = spawn(process.execPath, [...args], { detached: true, env });
  const ended = new Promise<string | number | null>((done) => child.on('exit', (code, signal) => done(signal ?? code)));
  const said = Promise.all([text(child.stdout), text(child.stderr)]);
  const watch = setInterval(() => {
    if (until?.() !== true || child.pid === undefined) return;
    clearInterval(watch);
    process.kill(-child.pid, 'SIGKILL');
  }, 2);
  void ended.then(() => clearInterval(watch));
  const [stdout, stderr] = await said;
  expect({ end: await ended, stderr }).toEqual({
    end: until === undefined ? 0 : 'SIGKILL',
    stderr: expect.any(String),
  });
  return stdout;
}

it('killed at seven moments and run again, it has the same lock as one that nobody disturbed', async () => {
  const { files: ofRocky, fingerprint } = await createRockyMirror();
  const served = { ...(await files()), ...ofRocky };
  const { url, requests: asked } = await serve(served);
  const { address, home } = await startRegistry();
  const sha256 = createHash('sha256').update(tool).digest('hex');
  const [whole, broken] = [await tempDir(), await tempDir()];
  const small = await program();
  const lock = await run(home, [small, whole, url, address, sha256, fingerprint]);
  const others = /^(?:images\/blobs|.*\/repodata)\//;
  expect([...parseChecksums(lock).keys()].filter((path) => !others.test(path))).toEqual([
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

  const args = [small, broken, url, address, sha256, fingerprint];
  const asks = (path: string) => () => asked.slice(before).some((each) => each.startsWith(`GET ${path}`));
  let before = asked.length;
  // A part of it is there, and the next run goes on from that.
  served['/github/tool'] = { body: tool, stallAt: 1_000_000 };
  const partialSize = () => statSync(join(broken, '.unfinished/github_tool'), { throwIfNoEntry: false })?.size ?? 0;
  await run(home, args, () => partialSize() > 0);
  served['/github/tool'] = { body: tool };
  for (const path of ['/deb/InRelease', '/deb/Packages', '/deb/one', `/${baseOs}/repodata`, `/${baseOs}/noarch`]) {
    before = asked.length;
    await run(home, args, asks(path));
  }
  const isAtImages = () => readdirSync(join(broken, '.unfinished')).some((name) => name.startsWith('image-'));
  await run(home, args, isAtImages);
  expect(existsSync(join(broken, 'SHA256SUMS'))).toBe(false);
  expect(await run(home, args)).toBe(lock);
  expect(await verifyBundle(broken)).toEqual([]);
  expect(asked.filter((each) => /^GET \/github\/tool bytes=\d+-/.test(each))).toHaveLength(1);
  expect(readdirSync(broken).toSorted()).toEqual(readdirSync(whole).toSorted());
});
