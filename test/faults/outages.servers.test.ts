/* evidence
needs: no lab
covers: [lib/resources/transfers, lib/resources/image.ts]
proves:
  Transfers outlast a rate limit, a late source and a stalled pull: no hosts
*/

// Runs the real curl, wget, apt, dnf, registry and containerd in real time. Only crictl is a stub.

import { hash, randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { download, image, packageRepo, pkg, sh } from '../../lib/index.ts';
import { startRegistry } from '../commands/bundle/registry.ts';
import { serveFlaky } from '../support/flaky-server.ts';
import { debRepository, rpmRepository } from '../support/package-fixtures.ts';
import { packageSandbox } from '../support/package-sandbox.ts';
import { converge, tempDir } from '../support/resource-harness.ts';
import { createSigner, stopGpgAgent } from '../support/signing.ts';
import { pushLargeImage, startNode } from './outages/containerd.ts';
import { createProxy, type Outage, rateLimit } from './outages/proxy.ts';

const body = randomBytes(100_000);
const sha256 = hash('sha256', body);
const late: Outage = { startsAfterSeconds: 20 };
/** Longer than a pull may be without progress, and than the interval at which that is checked. */
const longSeconds = 150;

async function serveFiles(): Promise<string> {
  const dir = await tempDir();
  const packages = [{ name: 'k-a', version: '1-1' }];
  const signer = await createSigner(dir, 'ours');
  const deb = await debRepository(dir, packages);
  await signer.clearSign(join(deb, 'Release'), join(deb, 'InRelease'));
  await rpmRepository(dir, packages);
  await stopGpgAgent(dir);
  writeFileSync(join(dir, 'key'), signer.armored);
  writeFileSync(join(dir, 'file'), body);
  return (await serveFlaky(dir, () => undefined)).url;
}

async function createHost() {
  const box = await packageSandbox();
  await box.inside(sh`rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /etc/apt/apt.conf.d/* /var/lib/apt/lists/*
rm -rf /etc/yum.repos.d/* /var/cache/dnf && mkdir -p /etc/yum.repos.d`);
  return box;
}

/** Returns the number of requests. */
async function getFile(origin: string, program: 'curl' | 'wget', outage: Outage): Promise<number> {
  const [box, source] = await Promise.all([createHost(), createProxy(origin, outage)]);
  if (program === 'wget') await box.inside(sh`rm /usr/bin/curl`);
  await source.begin();
  await converge('dash', download('/opt/file', { urls: [`${source.url}/file`], sha256 }), box);
  expect(await box.inside(sh`sha256sum </opt/file`)).toContain(sha256);
  return source.requests.length;
}

async function getKey(origin: string, outage: Outage): Promise<void> {
  const [box, source] = await Promise.all([createHost(), createProxy(origin, outage)]);
  await source.begin();
  const deb = { uri: `${origin}/deb/`, suite: '/', key: { url: `${source.url}/key` } };
  await converge('dash', packageRepo('ours', { deb }), box);
  expect(await box.inside(sh`cat /etc/apt/keyrings/*ours*`)).toContain('PUBLIC KEY BLOCK');
}

async function getPackage(origin: string, manager: 'apt' | 'dnf', outage: Outage): Promise<void> {
  const [box, source] = await Promise.all([createHost(), createProxy(origin, outage)]);
  await box.inside(
    manager === 'apt'
      ? sh`echo ${`deb [trusted=yes] ${source.url}/deb/ /`} >/etc/apt/sources.list`
      : sh`: >/var/lib/dpkg/status
printf '[ours]\nname=ours\nbaseurl=%s/rpm\ngpgcheck=0\n' ${source.url} >/etc/yum.repos.d/ours.repo`,
  );
  await source.begin();
  expect(await converge('dash', pkg('k-a'), box)).toHaveLength(1);
  expect(await converge('dash', pkg('k-a'), box)).toEqual([]);
}

/** Returns the number of requests for the layer. `sendLayer` answers the first, or with `isRepeated` all of them. */
async function getImage(
  registry: string,
  { sendLayer, isRepeated = false, decompress, namespace, ...outage }: Outage & ImageCase,
): Promise<number> {
  let count = 0;
  const send: Outage['send'] = (bytes, response) => {
    const isAffected = bytes.length > 100_000 && (++count === 1 || isRepeated);
    return isAffected && sendLayer !== undefined ? sendLayer(bytes, response) : response.end(bytes);
  };
  const [node, source] = await Promise.all([startNode(decompress), createProxy(registry, { ...outage, send })]);
  await source.begin();
  const resource = image(`${source.address}/large:1`, { ...(namespace && { namespace }) });
  expect(await converge('dash', resource, node)).toHaveLength(1);
  expect(await converge('dash', resource, node)).toEqual([]);
  return count;
}

interface ImageCase {
  readonly sendLayer?: Outage['send'];
  readonly isRepeated?: boolean;
  readonly decompress?: string;
  readonly namespace?: string;
}

const stallAt =
  (size: number): Outage['send'] =>
  (bytes, response) =>
    response.write(bytes.subarray(0, size));

/** At 1 kB/s, containerd writes nothing to its content store in this time. */
const trickle: Outage['send'] = async (bytes, response) => {
  for (let second = 0; second < longSeconds; second += 1) {
    response.write(bytes.subarray(second * 1000, (second + 1) * 1000));
    await sleep(1000);
  }
  response.end(bytes.subarray(longSeconds * 1000));
};

/** A caching registry that sends a layer only once it has all of it, and keeps nothing of an aborted request. */
const delay: Outage['send'] = async (bytes, response) => {
  await sleep(longSeconds * 1000);
  response.end(bytes);
};

/** Returns the number of times that containerd began to unpack the layer. */
async function unpackSlowly(registry: string): Promise<number> {
  const log = join(await tempDir(), 'log');
  await getImage(registry, { decompress: `echo >>${log}; sleep ${longSeconds}; exec gzip -d` });
  return readFileSync(log).length;
}

async function skipDeadSources(origin: string): Promise<void> {
  const [dead, limited] = await Promise.all([
    createProxy(origin, {}),
    createProxy(
      origin,
      rateLimit(() => '30'),
    ),
  ]);
  await limited.begin();
  const urls = [dead.url, limited.url, origin].map((url) => `${url}/file`);
  const path = join(await tempDir(), 'file');
  const start = Date.now();
  await converge('dash', download(path, { urls, sha256 }));
  expect(Date.now() - start).toBeLessThan(15_000);
  expect(limited.requests).toHaveLength(1);
}

async function failAtOnce(origin: string): Promise<void> {
  const source = await createProxy(origin, {});
  await source.begin();
  const resource = download(join(await tempDir(), 'file'), { urls: [`${source.url}/none`], sha256 });
  await expect(converge('dash', resource)).rejects.toThrow('no source provided');
  expect(source.requests).toHaveLength(1);
}

async function expectCount(expected: number, count: Promise<number>): Promise<void> {
  expect(await count).toBe(expected);
}

test('transfers outlast outages', async () => {
  const origin = await serveFiles();
  const registry = `http://${(await startRegistry()).address}`;
  await pushLargeImage(registry);
  const inSeconds = () => rateLimit((end) => String(Math.ceil((end - Date.now()) / 1000)));
  const asDate = () => rateLimit((end) => new Date(end + 2000).toUTCString());

  const cases: Record<string, Promise<unknown>> = {
    'a missing file': failAtOnce(origin),
    'a fallback': skipDeadSources(origin),
    'curl, 429': getFile(origin, 'curl', rateLimit()),
    'curl, Retry-After in seconds': expectCount(2, getFile(origin, 'curl', inSeconds())),
    'curl, late': getFile(origin, 'curl', late),
    'wget, Retry-After as a date': expectCount(2, getFile(origin, 'wget', asDate())),
    'wget, late': getFile(origin, 'wget', late),
    'key, 429': getKey(origin, asDate()),
    'key, late': getKey(origin, late),
    'apt, 429': getPackage(origin, 'apt', rateLimit()),
    'apt, late': getPackage(origin, 'apt', late),
    'dnf, 429': getPackage(origin, 'dnf', rateLimit()),
    'dnf, late': getPackage(origin, 'dnf', late),
    'image, 429': getImage(registry, rateLimit()),
    'image, late': getImage(registry, late),
    'image, stalled at 200 kB': expectCount(2, getImage(registry, { sendLayer: stallAt(200_000) })),
    'image, stalled at 2.5 MB': expectCount(2, getImage(registry, { sendLayer: stallAt(2_500_000) })),
    'image with ctr, stalled': expectCount(2, getImage(registry, { sendLayer: stallAt(1), namespace: 'a' })),
    'image, slow': expectCount(1, getImage(registry, { sendLayer: trickle })),
    'image, slow to start': expectCount(2, getImage(registry, { sendLayer: delay, isRepeated: true })),
    'image, slow to unpack': expectCount(1, unpackSlowly(registry)),
  };

  const failures = await Promise.all(
    Object.entries(cases).map(([name, outcome]) =>
      outcome.then(
        () => [],
        (error) => [`${name}: ${error.message} ${error.details?.said ?? ''}`],
      ),
    ),
  );
  expect(failures.flat()).toEqual([]);
});
