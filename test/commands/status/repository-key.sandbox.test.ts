import { expect, test } from 'vitest';
import { hostStatusProbe } from '../../../commands/status/host-probe.ts';
import { repositoryKeyFindings } from '../../../commands/status/repository-key.ts';
import { sh } from '../../../lib/index.ts';
import { dateIn, expiringKey } from '../../support/expiring-key.ts';
import { runOn, tempDir } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';
import { statusWith } from './snapshot.ts';

test("names the repository's key before and after it expires, unless rpm accepts it (rpm is a stub)", async () => {
  const box = await sandbox();
  await box.stub('kubectl', 'exit 1');
  const key = expiringKey(await tempDir(), 'publisher', 'ed25519');
  const probe = hostStatusProbe({ vip: undefined, endpoint: undefined, api: undefined, livenessPort: undefined });
  const readKey = async () => probe.parse((await runOn('dash', probe.script, box.environment)).stdout).repositoryKey;
  const listFindings = async () =>
    repositoryKeyFindings(await readKey(), new Date()).map(({ severity, message }) => `${severity}: ${message}`);
  expect(await listFindings()).toEqual([]);

  await box.put('/etc/apt/keyrings/kubernetes.asc', key.expiringIn(60));
  expect(await listFindings()).toEqual([]);
  await box.put('/etc/apt/keyrings/kubernetes.asc', key.expiringIn(10));
  expect(await listFindings()).toEqual([expect.stringMatching(`^note: .* expires on ${dateIn(10)}`)]);

  await runOn('dash', sh`rm /etc/apt/keyrings/kubernetes.asc`, box.environment);
  await box.put('/etc/pki/rpm-gpg/RPM-GPG-KEY-kubernetes', key.expiringIn(-10));
  await box.stub('rpm', 'echo RPM version 4.19.1');
  expect(await listFindings()).toEqual([expect.stringMatching(`^note: .* expired on ${dateIn(-10)}`)]);
  await box.stub('rpm', 'echo RPM version 4.16.1.3');
  expect(await listFindings()).toEqual([]);
});

test('status reports an expired key for its host', async () => {
  const repositoryKey = [{ fingerprint: 'A', canSign: true, expires: 86_400, subkeys: [] }];
  expect((await statusWith({ hosts: { wn01: { repositoryKey } } })).findings).toMatchObject([
    { severity: 'note', host: 'wn01', mend: expect.stringContaining('npx konverge site') },
  ]);
});
