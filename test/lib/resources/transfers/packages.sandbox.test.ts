// Runs the real apt and dnf against a server that fails. `sleep` is a stub.

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { pkg } from '../../../../lib/resources/packages/package.ts';
import { packageRepo } from '../../../../lib/resources/packages/package-repo.ts';
import { repositoryCheck } from '../../../../lib/resources/packages/repo-check.ts';
import { sh } from '../../../../lib/script/sh.ts';
import {
  type FaultPlan,
  failOneFifth,
  serveFlaky,
  shortSleep,
  transientFaults,
} from '../../../support/flaky-server.ts';
import { debRepository, rpmRepository } from '../../../support/package-fixtures.ts';
import { emptyDebianHost, packageSandbox } from '../../../support/package-sandbox.ts';
import { converge, runOn } from '../../../support/resource-harness.ts';
import { createSigner, stopGpgAgent } from '../../../support/signing.ts';

const names = ['k-a', 'k-b', 'k-c', 'k-d'];
let dir: string;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'konverge-flaky-'));
  const signer = await createSigner(dir, 'ours');
  const deb = await debRepository(
    dir,
    names.map((name) => ({ name, version: '1-1' })),
  );
  // Like a partial copy of Debian's archive, the repository announces by-hash directories that it lacks.
  await writeFile(join(deb, 'Release'), `Acquire-By-Hash: yes\n${await readFile(join(deb, 'Release'), 'utf8')}`);
  await signer.clearSign(join(deb, 'Release'), join(deb, 'InRelease'));
  await signer.detachSign(join(deb, 'Release'), join(deb, 'Release.gpg'));
  await writeFile(join(dir, 'key'), signer.armored);
  await stopGpgAgent(dir);
});
afterAll(() => rm(dir, { recursive: true }));

async function setUp(plan: FaultPlan) {
  const { url, requests } = await serveFlaky(dir, plan);
  const box = await packageSandbox();
  await box.inside(sh`${emptyDebianHost}; rm -rf /etc/apt/apt.conf.d/*
printf '#!/bin/sh\n%s\n' ${shortSleep} >/usr/sbin/sleep && chmod 755 /usr/sbin/sleep`);
  const key = { url: `${url}/key` };
  const options = { deb: { uri: `${url}/deb/`, suite: '/', key }, rpm: { baseurl: `${url}/rpm`, key } };
  const probe = repositoryCheck('ours', options);
  return {
    box,
    url,
    count: (name: string) => requests.filter((path) => path.includes(name)).length,
    check: async () => probe.parse((await runOn('dash', probe.script, box)).stdout),
    configure: () => converge('dash', packageRepo('ours', options), box),
  };
}

describe('packages from a source that fails', () => {
  test.each<[string, FaultPlan]>([
    ['each fault for each file', (path, count) => (path.includes('by-hash') ? 404 : transientFaults[count])],
    ['a fifth of the requests', failOneFifth(1)],
    ['a 429 for each file, without InRelease', (path, count) => (path.endsWith('InRelease') ? 404 : [429][count])],
  ])('apt installs after %s', async (_, plan) => {
    const { box, check, configure } = await setUp(plan);
    expect(await check()).toEqual({});
    await configure();
    expect(await converge('dash', pkg(names), box)).toHaveLength(names.length);
  });

  test('with apt, a lasting 429 is not taken for an invalid signature', async () => {
    const { check, configure } = await setUp((path) => (path === '/key' ? undefined : 429));
    expect(await check()).toEqual({ doubt: expect.stringMatching(/429.*gave up after 10 attempts/) });
    await expect(configure()).rejects.toMatchObject({ details: { fix: expect.stringContaining('run again later') } });
  });

  test('a transaction of apt is not repeated after a network error in one of its scripts', async () => {
    const { box, configure } = await setUp(() => undefined);
    await configure();
    const hook = 'echo ran >>/var/runs; echo E: Failed to fetch x: 503 Service Unavailable >&2; false';
    await box.inside(sh`echo ${`DPkg::Pre-Invoke { "${hook}"; };`} >/etc/apt/apt.conf.d/hook`);
    await expect(converge('dash', pkg('k-a'), box)).rejects.toThrow('apt-get install');
    expect(await box.inside(sh`cat /var/runs`)).toBe('ran\n');
  });

  test('a missing key is requested once', async () => {
    const { configure, count } = await setUp(() => 404);
    await expect(configure()).rejects.toThrow('cannot download the key');
    expect(count('key')).toBe(1);
  });

  test('dnf installs after more failures than it accepts by itself', async () => {
    await rpmRepository(dir, [{ name: 'k-a', version: '1-1' }]);
    // It makes four requests in each attempt, and its error for a package hides the status.
    const { box, url } = await setUp((path, count) =>
      (path.endsWith('repomd.xml') && count < 5) || (path.endsWith('.rpm') && count < 21) ? 503 : undefined,
    );
    await box.inside(sh`: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d/* /var/cache/dnf && mkdir -p /etc/yum.repos.d
printf '[ours]\nname=ours\nbaseurl=%s/rpm\ngpgcheck=0\n' ${url} >/etc/yum.repos.d/ours.repo`);
    expect(await converge('dash', pkg('k-a'), box)).toHaveLength(1);
  });
});
