import { execFile, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { onTestFinished } from 'vitest';
import { tempDir } from '../../support/resource-harness.ts';

const run = promisify(execFile);

export interface Registry {
  /** Such as `127.0.0.1:5000`. */
  readonly address: string;
  /** A HOME directory in which skopeo is configured to use plain HTTP for the registry. */
  readonly home: string;
  readonly stop: () => Promise<unknown>;
}

/** Starts Debian's docker-registry with a multi-architecture image `tool:1.0`. */
export async function startRegistry(): Promise<Registry> {
  const folder = await tempDir();
  const address = `127.0.0.1:${await freePort()}`;
  const config = `version: 0.1
storage: { filesystem: { rootdirectory: ${folder}/storage } }
http: { addr: '${address}' }
log: { level: error }
`;
  writeFileSync(join(folder, 'config.yml'), config);
  const child = spawn('docker-registry', ['serve', join(folder, 'config.yml')], { stdio: 'ignore' });
  const exited = new Promise((resolve) => child.on('exit', resolve));
  const stop = (): Promise<unknown> => {
    child.kill();
    return exited;
  };
  onTestFinished(() => void stop());
  await waitForUrl(`http://${address}/v2/`);
  const home = join(folder, 'home');
  mkdirSync(join(home, '.config/containers'), { recursive: true });
  const insecure = `[[registry]]\nlocation = "${address}"\ninsecure = true\n`;
  writeFileSync(join(home, '.config/containers/registries.conf'), insecure);
  const images = ['amd64', 'arm64', 's390x'].map((arch) => writeImage(join(folder, arch), arch));
  for (const { architecture } of images.map(({ platform }) => platform)) {
    const to = `docker://${address}/tool:${architecture}`;
    const args = ['copy', '--quiet', '--preserve-digests', `dir:${join(folder, architecture)}`, to];
    await run('skopeo', args, { env: { ...process.env, HOME: home } });
  }
  await pushIndex(address, images);
  return { address, home, stop };
}

const index = 'application/vnd.oci.image.index.v1+json';
const oci = 'application/vnd.oci.image';

async function pushIndex(address: string, manifests: readonly object[]): Promise<void> {
  const body = JSON.stringify({ schemaVersion: 2, mediaType: index, manifests });
  const headers = { 'Content-Type': index };
  const { status } = await fetch(`http://${address}/v2/tool/manifests/1.0`, { method: 'PUT', headers, body });
  if (status !== 201) throw new Error(`the registry rejected the index: ${status}`);
}

/** Writes an image in skopeo's `dir:` layout, and returns its descriptor for an index. */
function writeImage(folder: string, architecture: string) {
  mkdirSync(folder, { recursive: true });
  const put = (bytes: Buffer, mediaType: string) => {
    const hex = createHash('sha256').update(bytes).digest('hex');
    writeFileSync(join(folder, hex), bytes);
    return { mediaType, digest: `sha256:${hex}`, size: bytes.length };
  };
  // An empty tar archive is two zero blocks.
  const layer = Buffer.alloc(1024);
  const diffId = `sha256:${createHash('sha256').update(layer).digest('hex')}`;
  const config = { architecture, os: 'linux', rootfs: { type: 'layers', diff_ids: [diffId] } };
  const manifest = JSON.stringify({
    schemaVersion: 2,
    mediaType: `${oci}.manifest.v1+json`,
    config: put(Buffer.from(JSON.stringify(config)), `${oci}.config.v1+json`),
    layers: [put(gzipSync(layer), `${oci}.layer.v1.tar+gzip`)],
  });
  writeFileSync(join(folder, 'manifest.json'), manifest);
  writeFileSync(join(folder, 'version'), 'Directory Transport Version: 1.1\n');
  const digest = `sha256:${createHash('sha256').update(manifest).digest('hex')}`;
  const platform = { os: 'linux', architecture };
  return { mediaType: `${oci}.manifest.v1+json`, digest, size: manifest.length, platform };
}

export async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((ready) => server.listen(0, '127.0.0.1', ready));
  const address = server.address();
  await new Promise((closed) => server.close(closed));
  return typeof address === 'object' && address !== null ? address.port : 0;
}

export async function waitForUrl(url: string): Promise<void> {
  for (let tries = 0; tries < 200; tries += 1) {
    const isUp = await fetch(url).then(
      ({ ok }) => ok,
      () => false,
    );
    if (isUp) return;
    await sleep(50);
  }
  throw new Error(`no response from ${url}`);
}
