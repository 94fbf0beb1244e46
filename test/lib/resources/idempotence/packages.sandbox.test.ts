import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { pkg } from '../../../../lib/resources/packages/package.ts';
import { pkgAbsent } from '../../../../lib/resources/packages/package-absent.ts';
import { packageRepo } from '../../../../lib/resources/packages/package-repo.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { debRepository } from '../../../support/package-fixtures.ts';
import { packageSandbox } from '../../../support/package-sandbox.ts';
import { createSigner, stopGpgAgent } from '../../../support/signing.ts';
import { settles } from './convergence.ts';

// Runs the real apt and dpkg on hosts in unusual states.
let dir: string;
let repo: string;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'kt-'));
  const home = await mkdtemp(join(dir, 'g'));
  const signer = await createSigner(home, 'ours');
  await writeFile(join(dir, 'key.asc'), signer.armored);
  repo = await debRepository(
    dir,
    ['1.29.5-1.1', '1.29.6-1.1'].map((version) => ({ name: 'kubelet', version })),
  );
  await signer.clearSign(join(repo, 'Release'), join(repo, 'InRelease'));
  await stopGpgAgent(home);
});
afterAll(() => rm(dir, { recursive: true }));

const lists = '/etc/apt/sources.list.d';
const [definition, key] = [`${lists}/kubernetes.sources`, '/etc/apt/keyrings/kubernetes.asc'];
const unwritable = `repository kubernetes: cannot write ${definition} or ${key}`;

test('packageRepo is idempotent in every host state', { timeout: 900_000 }, async () => {
  const resource = packageRepo('kubernetes', {
    deb: { uri: `file://${repo}/`, suite: '/', key: { url: `file://${dir}/key.asc` } },
  });
  const cases: readonly (readonly [string, Script, string])[] = [
    ['no existing configuration', sh`rm -rf /etc/apt/keyrings`, 'settled'],
    ['lists never fetched', sh`rm -rf /var/lib/apt/lists`, 'settled'],
    ['the definition is a link', sh`ln -s /etc/hosts ${definition}`, 'settled'],
    ['lines end in CRLF', sh`printf 'Types: deb\r\n' >${definition}`, 'settled'],
    ['the key is empty', sh`: >${key}`, 'settled'],
    ['the key is a dangling symlink', sh`ln -sf /nothing ${key}`, 'settled'],
    ['the definition is private', sh`: >${definition}; chmod 600 ${definition}; chown 1:2 ${definition}`, 'settled'],
    ['the directories are setgid', sh`chown 0:2 /etc/apt/keyrings; chmod 2775 /etc/apt/keyrings ${lists}`, 'settled'],
    ['the definition is a directory', sh`mkdir ${definition}`, unwritable],
    ['the key is a directory', sh`rm -f ${key}; mkdir ${key}`, unwritable],
    [
      'another file defines the repository',
      sh`echo ${`deb [signed-by=/k.gpg] file://${repo} /`} >${lists}/k8s.list`,
      `package repository kubernetes has a conflicting definition in ${lists}/k8s.list: apt would reject all source lists`,
    ],
  ];
  const box = await packageSandbox();
  const outcomes = await settles(cases, async ([, setUp]) => {
    await box.inside(sh`
rm -rf /etc/apt/sources.list ${lists} ${key}; mkdir -p ${lists} /etc/apt/keyrings
${setUp}`);
    return [resource, box];
  });
  expect(outcomes).toEqual(cases.map(([name, , expected]) => [name, expected]));
});

test('pkg is idempotent in every host state', { timeout: 900_000 }, async () => {
  const [older, newer] = ['1.29.5', '1.29.6'].map((version) => `${repo}/kubelet_${version}-1.1_all.deb`);
  if (older === undefined || newer === undefined) throw new Error('no packages');
  const failing = sh`echo 'exit 7' >>/var/lib/dpkg/info/kubelet.postinst`;
  const cases: readonly (readonly [string, Script, string])[] = [
    ['lists never fetched', sh`rm -rf /var/lib/apt/lists`, 'settled'],
    ['unpacked but not configured', sh`dpkg --unpack ${older}`, 'settled'],
    ['removed, configuration kept', sh`dpkg -i ${older}; dpkg -r kubelet`, 'settled'],
    ['held at another version', sh`dpkg -i ${older}; apt-mark hold kubelet`, 'settled'],
    ['files deleted', sh`dpkg -i ${older}; rm /etc/kubelet.conf`, 'settled'],
    ['configuration modified', sh`dpkg -i ${older}; printf 'mine\r\n' >/etc/kubelet.conf`, 'settled'],
    ['configuration is a link', sh`dpkg -i ${older}; ln -sf /etc/hosts /etc/kubelet.conf`, 'settled'],
    ['a list that cannot be read', sh`echo 'deb nonsense' >${lists}/odd.list`, 'apt-cache madison failed (exit 100)'],
    ['postinst fails', sh`dpkg --unpack ${newer}; ${failing}`, 'apt-get install kubelet=1.29.6-1.1 failed (exit 100)'],
    [
      'no repository at all',
      sh`rm -rf /etc/apt/sources.list /var/lib/apt/lists`,
      'no repository on this host provides kubelet 1.29.6: unknown package',
    ],
  ];
  const box = await packageSandbox();
  const outcomes = await settles(cases, async ([, setUp]) => {
    await box.inside(sh`
{ rm -rf ${lists}; mkdir ${lists}; echo ${`deb [trusted=yes] file:${repo} /`} >/etc/apt/sources.list
dpkg --force-all --purge kubelet
# apt would keep its cache if dpkg's status has the same size within the same second.
rm -f /var/cache/apt/*.bin
${setUp}; } >/dev/null 2>&1`);
    return [pkg('kubelet', { version: '1.29.6', hold: true }), box];
  });
  expect(outcomes).toEqual(cases.map(([name, , expected]) => [name, expected]));
});

test('pkgAbsent is idempotent in every host state', { timeout: 900_000 }, async () => {
  const [older, newer] = ['1.29.5', '1.29.6'].map((version) => `${repo}/kubelet_${version}-1.1_all.deb`);
  if (older === undefined || newer === undefined) throw new Error('no packages');
  const cases: readonly (readonly [string, Script, string])[] = [
    ['never installed', sh`:`, 'settled'],
    ['installed', sh`dpkg -i ${older}`, 'settled'],
    ['unpacked but not configured', sh`dpkg --unpack ${older}`, 'settled'],
    ['removed, configuration kept', sh`dpkg -i ${older}; dpkg -r kubelet`, 'settled'],
    ['held', sh`dpkg -i ${older}; apt-mark hold kubelet`, 'settled'],
    ['files deleted', sh`dpkg -i ${older}; rm /etc/kubelet.conf`, 'settled'],
    ['configuration modified', sh`dpkg -i ${older}; printf 'mine\r\n' >/etc/kubelet.conf`, 'settled'],
    [
      'configuration is private',
      sh`dpkg -i ${newer}; chown 1:2 /etc/kubelet.conf; chmod 600 /etc/kubelet.conf`,
      'settled',
    ],
    ['no repository at all', sh`dpkg -i ${older}; rm -rf /etc/apt/sources.list /var/lib/apt/lists`, 'settled'],
    [
      'a list that cannot be read',
      sh`dpkg -i ${older}; echo 'deb nonsense' >${lists}/odd.list`,
      'apt-get remove kubelet failed (exit 100)',
    ],
    // This case is last, because dpkg keeps treating the symlink's target as the configuration file.
    ['configuration is a link', sh`dpkg -i ${older}; ln -sf /etc/hosts /etc/kubelet.conf`, 'settled'],
  ];
  const box = await packageSandbox();
  const outcomes = await settles(cases, async ([, setUp]) => {
    await box.inside(sh`
{ rm -rf ${lists}; mkdir ${lists}; dpkg --force-all --purge kubelet
# apt would keep its cache if dpkg's status has the same size within the same second.
rm -f /var/cache/apt/*.bin
${setUp}; } >/dev/null 2>&1`);
    return [pkgAbsent('kubelet'), box];
  });
  expect(outcomes).toEqual(cases.map(([name, , expected]) => [name, expected]));
});
