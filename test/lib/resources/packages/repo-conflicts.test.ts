import { expect, test } from 'vitest';
import type { KonvergeError } from '../../../../lib/core/errors.ts';
import { packageRepo } from '../../../../lib/resources/packages/package-repo.ts';
import { aptConflictsScript } from '../../../../lib/resources/packages/repo-conflicts.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { type PackageSandbox, packageSandbox } from '../../../support/package-sandbox.ts';
import { probeOn } from '../../../support/resource-harness.ts';

// Real apt reads its lists; nothing is fetched.
const uri = 'https://pkgs.example.org/core:/stable:/v1.29/deb/';
const key = { url: 'https://pkgs.example.org/key' };
const wish = packageRepo('kubernetes', {
  deb: { uri, suite: '/', key },
  rpm: { baseurl: 'https://pkgs.example.org/rpm/', key },
});

/** What the resource says against a host that has this text there; undefined = nothing. */
async function refusal(
  box: PackageSandbox,
  path: string,
  text: string,
  bare: Script,
): Promise<KonvergeError | undefined> {
  await box.inside(sh`${bare}
printf '%s\n' ${text} >${path}`);
  return wish.refuse?.(await probeOn('dash', wish, box));
}

type Case = readonly [path: string, text: string, verdict: 'fine' | 'refused'];

const folder = '/etc/apt/sources.list.d';
const aptCases: readonly Case[] = [
  [`${folder}/k8s.list`, `deb [signed-by=/usr/share/keyrings/k8s.gpg] ${uri} /`, 'refused'],
  [`${folder}/k8s.list`, `deb [signed-by=/k.gpg] ${uri.replace(/\/$/, '')} /`, 'refused'],
  ['/etc/apt/sources.list', `deb [signed-by=/k.gpg] ${uri} /`, 'refused'],
  [`${folder}/a.sources`, `Types: deb\nURIs: ${uri}\nSuites: /\nSigned-By: /k.gpg`, 'refused'],
  [`${folder}/a.sources`, `Enabled: no\nTypes: deb\nURIs: ${uri}\nSuites: /\nSigned-By: /k.gpg`, 'fine'],
  // apt gives both the one key that is named.
  [`${folder}/k8s.list`, `deb ${uri} /`, 'fine'],
  [`${folder}/k8s.list`, `deb [signed-by=/etc/apt/keyrings/kubernetes.asc] ${uri} /`, 'fine'],
  [`${folder}/k8s.list`, `# deb [signed-by=/k.gpg] ${uri} /`, 'fine'],
  [`${folder}/k8s.list`, `deb [signed-by=/k.gpg] ${uri.replace('1.29', '1.30')} /`, 'fine'],
  [`${folder}/k8s.list.save`, `deb [signed-by=/k.gpg] ${uri} /`, 'fine'],
  // Our own, changed by hand: that is for us to put right.
  [`${folder}/kubernetes.sources`, `Types: deb\nURIs: ${uri}\nSuites: /\nSigned-By: /k.gpg`, 'fine'],
];

test('apt: what would keep it from reading its lists is refused by name', { timeout: 120_000 }, async () => {
  const box = await packageSandbox();
  const bare = sh`rm -rf /etc/apt/sources.list ${folder}; mkdir ${folder}`;
  for (const [path, text, verdict] of aptCases) {
    const error = await refusal(box, path, text, bare);
    const message = `package repository kubernetes is described in ${path} too, otherwise than here: apt can then read no list at all`;
    expect([text, error?.message]).toEqual([text, verdict === 'fine' ? undefined : message]);
    expect(error?.details.said ?? 'Conflicting values').toContain('Conflicting values');
    expect(error?.details.fix ?? path).toContain(path);
  }
});

test('apt: who writes /etc/apt/sources.list anew does not mind what it says now', async () => {
  const box = await packageSandbox();
  await box.inside(sh`printf '%s\n' ${`deb [signed-by=/k.gpg] ${uri} /`} >/etc/apt/sources.list`);
  const path = `${folder}/ours.list`;
  const asked = { path, text: `deb [signed-by=/other.gpg] ${uri} /\n`, uris: [uri] };
  expect(await box.inside(aptConflictsScript(asked))).toContain('/etc/apt/sources.list');
  expect(await box.inside(aptConflictsScript({ ...asked, besideMain: false }))).toBe('');
});

const other = '/etc/yum.repos.d/a.repo';
const dnfCases: readonly Case[] = [
  [other, '[kubernetes]\nbaseurl=http://x/', 'refused'],
  [other, '[x]\nenabled=1\n\n[kubernetes]\nenabled=0', 'refused'],
  ['/etc/dnf/dnf.conf', '[main]\n[kubernetes]\nbaseurl=http://x/', 'refused'],
  ['/etc/distro.repos.d/a.repo', '[kubernetes]\nbaseurl=http://x/', 'refused'],
  [other, '[kubernetes-old]\nbaseurl=http://x/', 'fine'],
  [other, '#[kubernetes]\n[x]\nname=[kubernetes]', 'fine'],
  [`${other}.rpmsave`, '[kubernetes]', 'fine'],
  ['/etc/yum.repos.d/kubernetes.repo', '[kubernetes]\nbaseurl=http://x/', 'fine'],
];

test('dnf: a second section of the same name', { timeout: 120_000 }, async () => {
  const box = await packageSandbox();
  const bare = sh`
: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d /etc/distro.repos.d /etc/dnf; mkdir /etc/yum.repos.d /etc/distro.repos.d /etc/dnf`;
  for (const [path, text, verdict] of dnfCases) {
    const error = await refusal(box, path, text, bare);
    const message = `package repository kubernetes is described in ${path} too, otherwise than here: dnf takes only one of them`;
    expect([text, error?.message]).toEqual([text, verdict === 'fine' ? undefined : message]);
  }
});
