import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { noDownload } from '../../../kube/downloads/no-download.ts';
import { releaseArchive } from '../../../kube/downloads/release.ts';
import { sh, tasks } from '../../../lib/index.ts';
import { crictl } from '../../../roles/crictl/index.ts';
import { runc } from '../../../roles/runc/index.ts';
import { serve } from '../../support/file-server.ts';
import { serveRelease, shellStub } from '../../support/release-archive.ts';
import { runOn } from '../../support/resource-harness.ts';
import { applyRole, createRoleMachine, runRole } from '../../support/role-machine.ts';

const stubOf = (name: string, version: string): string => shellStub(`echo ${name} version v${version}`);

/** The test machine's own runc would be a foreign file, because its package is hidden. */
async function machineWithoutRunc() {
  const box = await createRoleMachine('/usr/bin');
  await runOn('dash', sh`rm /usr/bin/runc`, box.environment);
  return box;
}

test('a newer program stays, from an unknown archive or copied by hand, and its configuration converges', async () => {
  const box = await createRoleMachine();
  const mirror = { releases: (await serve({})).url };
  const source = await serveRelease({ crictl: stubOf('crictl', '1.98.0') });
  await applyRole(box, crictl({ source }));
  expect(await runRole(box, crictl({ mirror }))).toEqual({
    changed: [],
    notes: [expect.stringContaining('keeping crictl 1.98.0')],
  });
  await box.put('/usr/local/bin/crictl', stubOf('crictl', '1.99.0'), 0o755);
  expect(await applyRole(box, crictl({ mirror, timeout: 5 }))).toEqual(['file /etc/crictl.yaml']);
  expect(await box.get('/usr/local/bin/crictl')).toContain('1.99.0');
});

test('a role without version installs the release that the bundle has', async () => {
  const box = await machineWithoutRunc();
  const body = Buffer.from(stubOf('runc', '1.0.9'));
  const amd64 = hash('sha256', body);
  const path = 'github/opencontainers/runc/releases/download/v1.0.9/runc.amd64';
  const { url } = await serve({ [`/${path}`]: { body }, '/SHA256SUMS': { body: Buffer.from(`${amd64}  ${path}\n`) } });
  await applyRole(box, runc({ mirror: url, checksums: { 'runc-1.0.9': { amd64 } } }));
  expect(await box.get('/usr/local/sbin/runc')).toContain('1.0.9');
});

test('a checksum of zeros is a wrong checksum', async () => {
  const box = await machineWithoutRunc();
  const { url } = await serve({ '/runc': { body: Buffer.from(stubOf('runc', '1.0.9')) } });
  const source = { amd64: { urls: [`${url}/runc`], sha256: '0'.repeat(64) } };
  await expect(applyRole(box, runc({ source }))).rejects.toThrow('no source provided the expected file');
});

test('a missing member of a program that was copied by hand is named', async () => {
  const box = await createRoleMachine();
  await box.put('/usr/local/bin/daemon', stubOf('daemon', '9.0.0'), 0o755);
  const source = { urls: [`${(await serve({})).url}/a.tgz`], sha256: noDownload };
  const kept = releaseArchive('/usr/local/bin', {
    name: 'daemon',
    ...source,
    members: { daemon: 'daemon', shim: 'shim' },
  });
  expect(
    await runRole(
      box,
      tasks('kept', ({ ensure }) => ensure(kept)),
    ),
  ).toEqual({
    changed: [],
    notes: [expect.stringContaining('/usr/local/bin/shim is missing')],
  });
});
