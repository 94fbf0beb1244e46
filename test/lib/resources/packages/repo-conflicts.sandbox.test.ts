import { expect, test } from 'vitest';
import type { KonvergeError } from '../../../../lib/core/errors.ts';
import { packageRepo } from '../../../../lib/resources/packages/package-repo.ts';
import { aptConflictsScript } from '../../../../lib/resources/packages/repo-conflicts.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { emptyDebianHost, type PackageSandbox, packageSandbox } from '../../../support/package-sandbox.ts';
import { probeOn } from '../../../support/resource-harness.ts';

// The real apt parses the source lists. Nothing is downloaded.
const uri = 'https://pkgs.example.org/core:/stable:/v1.29/deb/';
const key = { url: 'https://pkgs.example.org/key' };
const resource = packageRepo('kubernetes', {
  deb: { uri, suite: '/', key },
  rpm: { baseurl: 'https://pkgs.example.org/rpm/', key },
});

/** Returns the resource's refusal, if any, for a host that has `text` at `path`. */
async function findRefusal(
  box: PackageSandbox,
  path: string,
  text: string,
  reset: Script,
): Promise<KonvergeError | undefined> {
  await box.inside(sh`${reset}
printf '%s\n' ${text} >${path}`);
  return resource.refuse?.(await probeOn('dash', resource, box));
}

type Case = readonly [path: string, text: string, expected: 'fine' | 'refused'];

const dir = '/etc/apt/sources.list.d';
const aptCases: readonly Case[] = [
  [`${dir}/k8s.list`, `deb [signed-by=/usr/share/keyrings/k8s.gpg] ${uri} /`, 'refused'],
  [`${dir}/k8s.list`, `deb [signed-by=/k.gpg] ${uri.replace(/\/$/, '')} /`, 'refused'],
  ['/etc/apt/sources.list', `deb [signed-by=/k.gpg] ${uri} /`, 'refused'],
  [`${dir}/a.sources`, `Types: deb\nURIs: ${uri}\nSuites: /\nSigned-By: /k.gpg`, 'refused'],
  [`${dir}/a.sources`, `Enabled: no\nTypes: deb\nURIs: ${uri}\nSuites: /\nSigned-By: /k.gpg`, 'fine'],
  // apt uses the one specified key for both entries.
  [`${dir}/k8s.list`, `deb ${uri} /`, 'fine'],
  [`${dir}/k8s.list`, `deb [signed-by=/etc/apt/keyrings/kubernetes.asc] ${uri} /`, 'fine'],
  [`${dir}/k8s.list`, `# deb [signed-by=/k.gpg] ${uri} /`, 'fine'],
  [`${dir}/k8s.list`, `deb [signed-by=/k.gpg] ${uri.replace('1.29', '1.30')} /`, 'fine'],
  [`${dir}/k8s.list.save`, `deb [signed-by=/k.gpg] ${uri} /`, 'fine'],
  // A manual edit of the managed file is drift, not a conflict.
  [`${dir}/kubernetes.sources`, `Types: deb\nURIs: ${uri}\nSuites: /\nSigned-By: /k.gpg`, 'fine'],
];

test('apt: refuses a conflicting definition and names its file', async () => {
  const box = await packageSandbox();
  const reset = sh`rm -rf /etc/apt/sources.list ${dir}; mkdir ${dir}`;
  for (const [path, text, expected] of aptCases) {
    const error = await findRefusal(box, path, text, reset);
    const message = `package repository kubernetes has a conflicting definition in ${path}: apt would reject all source lists`;
    expect([text, error?.message]).toEqual([text, expected === 'fine' ? undefined : message]);
    expect(error?.details.said ?? 'Conflicting values').toContain('Conflicting values');
    expect(error?.details.fix ?? path).toContain(path);
  }
});

test('apt: ignores /etc/apt/sources.list if it is replaced at the same time', async () => {
  const box = await packageSandbox();
  await box.inside(sh`${emptyDebianHost}
printf '%s\n' ${`deb [signed-by=/k.gpg] ${uri} /`} >/etc/apt/sources.list`);
  const path = `${dir}/ours.list`;
  const list = { path, text: `deb [signed-by=/other.gpg] ${uri} /\n`, uris: [uri] };
  expect(await box.inside(aptConflictsScript(list))).toContain('/etc/apt/sources.list');
  expect(await box.inside(aptConflictsScript({ ...list, besideMain: false }))).toBe('');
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

test('dnf: refuses a second section with the same name', async () => {
  const box = await packageSandbox();
  const reset = sh`
: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d /etc/distro.repos.d /etc/dnf; mkdir /etc/yum.repos.d /etc/distro.repos.d /etc/dnf`;
  for (const [path, text, expected] of dnfCases) {
    const error = await findRefusal(box, path, text, reset);
    const message = `package repository kubernetes has a conflicting definition in ${path}: dnf would use only one definition`;
    expect([text, error?.message]).toEqual([text, expected === 'fine' ? undefined : message]);
  }
});
