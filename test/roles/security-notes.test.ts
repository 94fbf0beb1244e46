import { expect, test } from 'vitest';
import { host, planRole } from '../../entries/testing.ts';
import { knownChecksum } from '../../kube/releases/index.ts';
import { buildkit } from '../../roles/buildkit/index.ts';
import { calico } from '../../roles/calico/index.ts';
import { containerd } from '../../roles/containerd/index.ts';
import { helm } from '../../roles/helm/index.ts';
import { runc } from '../../roles/runc/index.ts';

const sha256 = 'a'.repeat(64);
const source = (path: string, sum = sha256) => ({ amd64: { urls: [`https://files.example/${path}`], sha256: sum } });

async function securityNotes(step: Parameters<typeof planRole>[0], vars = {}) {
  const hosts = [{ ...host('cp1', '192.0.2.11'), groups: ['controlPlane'], vars }];
  return (await planRole(step, { hosts })).notes.filter((text) => text.includes('security fixes'));
}

test.each([
  [
    'runc 1.5.0',
    runc({ source: source('v1.5.0/runc') }),
    /^runc 1\.5\.0 lacks .* version: '1\.5\.4' and its sha256 in checksums/,
  ],
  ['a renamed runc', runc({ source: source('runc', knownChecksum('runc-1.4.3').amd64) }), /^runc 1\.4\.3 /],
  ['an older containerd', containerd({ version: '2.3.4' }), /^containerd 2\.3\.4 .* version: '2\.3\.9'; /],
  ['an older buildkit', buildkit({ enabled: true, version: '0.34.1' }), /^buildkit 0\.34\.1 lacks .* 0\.35\.2/],
  ['an older calico', calico({ version: '3.32.1' }), /^calico 3\.32\.1 lacks .* 3\.32\.4/],
  ['helm 3.19', helm({ source: source('helm-v3.19.0-linux-amd64.tar.gz') }), /the source of 3\.22\.2$/],
])('%s gets a note', async (_, step, note) => {
  expect(await securityNotes(step)).toEqual([expect.stringMatching(note)]);
});

test.each([
  ['the default runc', runc()],
  ['the default containerd', containerd()],
  ['the default buildkit', buildkit()],
  ['the default calico', calico()],
  ['runc that follows its note', runc({ version: '1.5.4', checksums: { 'runc-1.5.4': { amd64: sha256 } } })],
  ['a disabled buildkit', buildkit({ enabled: false })],
  ['helm 3.22.2', helm({ source: source('helm-v3.22.2-linux-amd64.tar.gz') })],
  ['an unknown download', runc({ source: source('1.0.0/runc') })],
])('%s gets no note', async (_, step) => {
  expect(await securityNotes(step)).toEqual([]);
});

test.each([
  ['1.5.0', /set versions\.runc to 1\.5\.4, and run `npx konverge lock`/],
  ['1.4.5', /; run `npx konverge upgrade`.* to install 1\.4\.5$/],
])("the advice is about a cluster's vars, which select runc %s", async (desired, fix) => {
  const versions = { kubernetes: '1.36.7', runc: desired };
  expect(await securityNotes(runc({ version: '1.4.3' }), { versions })).toEqual([expect.stringMatching(fix)]);
});

test('a buildkit that the check of the vars notes gets no second note', async () => {
  const step = buildkit({ enabled: true, version: '0.20.0', source: source('buildkit.tar.gz') });
  expect(await securityNotes(step)).toHaveLength(1);
  expect(await securityNotes(step, { versions: { kubernetes: '1.36.7', buildkit: '0.20.0' } })).toEqual([]);
});
