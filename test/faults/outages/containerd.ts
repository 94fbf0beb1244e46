import { execFileSync, spawn } from 'node:child_process';
import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished } from 'vitest';
import { sh } from '../../../lib/script/sh.ts';
import { installClusterPrograms } from '../../support/api-server.ts';
import { startHolder } from '../../support/mount-namespace.ts';
import { type RunEnvironment, runOn, tempDir } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const config = `version = 3
root = '/run/root'
disabled_plugins = ['io.containerd.internal.v1.opt']
[plugins.'io.containerd.cri.v1.runtime'.cni]
conf_dir = '/run/cni'
`;

const decompressWith = (program: string): string => `[stream_processors.slow]
accepts = ['application/vnd.oci.image.layer.v1.tar+gzip']
returns = 'application/vnd.oci.image.layer.v1.tar'
path = '${program}'
`;

/**
 * Starts the lab's containerd with a /run of its own. `crictl` is a stub that calls its CRI service.
 * @param decompress - a script that replaces containerd's own decompression of a layer
 */
export async function startNode(decompress?: string): Promise<RunEnvironment> {
  const programs = dirname((await installClusterPrograms()).etcd);
  const bin = await stubCommands({
    ctr: `exec ${programs}/ctr "$@"`,
    crictl: `exec ${process.execPath} ${import.meta.dirname}/crictl-stub.mjs "$@"`,
    decompress: decompress ?? '',
  });
  writeFileSync(join(bin, 'config.toml'), config + (decompress ? decompressWith(join(bin, 'decompress')) : ''));

  const { wrap } = await startHolder(['mount -t tmpfs none /run']);
  const child = spawn('env', [...wrap, join(programs, 'containerd'), '-c', join(bin, 'config.toml')], {
    stdio: 'ignore',
  });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exited;
  });

  const node = { wrap, path: [bin] };
  const listPlugins = async () => (await runOn('dash', sh`ctr plugins ls`, node)).stdout.toString();
  await expect.poll(listPlugins, { timeout: 120_000, interval: 1000 }).toMatch(/grpc\.v1 +cri +\S+ +ok/);
  return node;
}

/** Pushes `large:1`, which has one layer of 3 MB. */
export async function pushLargeImage(registry: string): Promise<void> {
  const dir = await tempDir();
  writeFileSync(join(dir, 'data'), randomBytes(3_000_000));
  const layer = execFileSync('tar', ['-cC', dir, 'data'], { maxBuffer: 4_000_000 });
  const digestOf = (bytes: Buffer) => `sha256:${hash('sha256', bytes)}`;
  const oci = 'application/vnd.oci.image';

  async function pushBlob(body: Buffer, mediaType: string) {
    const { headers } = await fetch(`${registry}/v2/large/blobs/uploads/`, { method: 'POST' });
    await fetch(`${headers.get('location')}&digest=${digestOf(body)}`, { method: 'PUT', body: new Uint8Array(body) });
    return { mediaType, digest: digestOf(body), size: body.length };
  }
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  const settings = { architecture, os: 'linux', rootfs: { type: 'layers', diff_ids: [digestOf(layer)] } };
  const manifest = {
    schemaVersion: 2,
    mediaType: `${oci}.manifest.v1+json`,
    config: await pushBlob(Buffer.from(JSON.stringify(settings)), `${oci}.config.v1+json`),
    layers: [await pushBlob(gzipSync(layer), `${oci}.layer.v1.tar+gzip`)],
  };
  const { status } = await fetch(`${registry}/v2/large/manifests/1`, {
    method: 'PUT',
    headers: { 'Content-Type': manifest.mediaType },
    body: JSON.stringify(manifest),
  });
  expect(status).toBe(201);
}
