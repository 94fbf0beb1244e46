import { expect, test } from 'vitest';
import {
  catalogueDate,
  defaultHelmVersion,
  defaultKubernetes,
  findSecurityFix,
  hasEnded,
  knownMinors,
  listSecurityNotes,
  newestKnownPatch,
  securityFixes,
} from '../../../kube/releases/index.ts';
import { compareVersions } from '../../../lib/core/version.ts';
import { statusWith } from '../../commands/status/snapshot.ts';

test.each(Object.entries(securityFixes))('the security releases of %s are listed newest first', (_, { versions }) => {
  expect(versions).toEqual(versions.toSorted(compareVersions).toReversed());
});

// The date is the catalogue's, so that the result does not depend on the day.
const supported = knownMinors().filter(([, minor]) => !hasEnded(minor, new Date(catalogueDate)));

test.each(supported)('no default of Kubernetes %s lacks a known security fix or patch release', (_, { set }) => {
  const { kubernetes, pause: __, ...programs } = set;
  const defaults = Object.entries({ ...programs, helm: defaultHelmVersion(kubernetes) });
  expect(defaults.filter(([key, version]) => findSecurityFix(key, version) !== undefined)).toEqual([]);

  const nameOf = (key: string) => (key === 'cniPlugins' ? 'cni-plugins' : key);
  expect(defaults.map(([key, version]) => [key, newestKnownPatch(nameOf(key), version)])).toEqual(defaults);
});

test('the version of a new cluster is supported', () => {
  expect(supported.map(([, { set }]) => set.kubernetes)).toContain(defaultKubernetes);
});

test.each([
  ['2.3.4', '2.3.9', ['run `npx konverge upgrade` to install 2.3.9']],
  ['2.3.4', '2.2.10', ['set versions.containerd to 2.3.9, and run `npx konverge upgrade`']],
  ['2.2.10', '2.2.10', ['set versions.containerd to 2.3.9, and run `npx konverge upgrade`']],
  ['2.4.1', '2.4.1', ['set versions.containerd to 2.4.4, and run `npx konverge lock` and `npx konverge upgrade`']],
  ['2.0.15', '2.0.11', []],
  ['2.9.0', '2.3.9', []],
])('containerd %s is installed, and the vars select %s: %j', (installed, desired, fixes) => {
  const notes = listSecurityNotes({ containerd: installed, runc: '' }, { containerd: desired, runc: '1.4.3' });
  expect(notes.map(({ fix }) => fix)).toEqual(fixes);
});

test('status names only the affected nodes, and a healthy cluster still exits with 0', async () => {
  const withRunc = (runc: string) => ({ runtime: { containerd: '2.3.9', runc } });
  const hosts = { mn01: withRunc('1.4.5'), wn01: withRunc('1.4.3'), wn02: withRunc('1.4.3') };
  expect(await statusWith({ hosts })).toMatchObject({
    exitCode: 0,
    findings: [
      { severity: 'note', area: 'version', message: expect.stringMatching(/^wn01, wn02: runc 1\.4\.3 lacks/) },
    ],
  });
});
