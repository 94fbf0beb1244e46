import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { verifyBundle } from '../../../lib/bundle/checksums.ts';
import { makeBundle } from '../../../lib/bundle/make.ts';
import { openStore } from '../../../lib/bundle/store.ts';
import { KonvergeError } from '../../../lib/core/errors.ts';
import type { Needs } from '../../../lib/resources/needs.ts';
import { pkg } from '../../../lib/resources/packages/package.ts';
import { packageRepo } from '../../../lib/resources/packages/package-repo.ts';
import { sh } from '../../../lib/script/sh.ts';
import { planRole } from '../../../lib/testing/index.ts';
import { packageRepos } from '../../../roles/package-repos/index.ts';
import { type ServedFile, serve } from '../../support/file-server.ts';
import { rpmRepository } from '../../support/package-fixtures.ts';
import { packageSandbox } from '../../support/package-sandbox.ts';
import { converge, tempDir } from '../../support/resource-harness.ts';
import { createRockyMirror, type RockyMirror, serveFolder } from './rocky-mirror.ts';
import { baseOs, kubernetes, rockyWithKey } from './rocky-system.ts';

let made: RockyMirror;
beforeAll(async () => {
  made = await createRockyMirror();
}, 60_000);

const wishes = (url: string) => [
  packageRepo('kubernetes', {
    rpm: { baseurl: `${url}/${kubernetes}/`, key: { url: `${url}/${kubernetes}/repodata/repomd.xml.key` } },
  }),
  pkg('web'),
  pkg('kubelet', { version: '1.36.4', hold: true }),
];

/** A bundle for hosts of Rocky Linux, from a mirror with these files. @returns its paths */
async function bundled(
  folder: string,
  files: Record<string, ServedFile>,
  more: Needs = {},
): Promise<readonly string[]> {
  const { url } = await serve(files);
  const store = openStore(folder, { warn: () => undefined, stallSeconds: 2 });
  const needs = [...wishes(url).flatMap((each) => each.needs ?? []), more];
  await makeBundle(store, [{ system: rockyWithKey(made.fingerprint), needs }], {
    override: '',
    pathOf: (at) => at.slice(url.length + 1),
    urlsOf: (path) => [`${url}/${path}`],
    namesOf: (ref) => [ref],
  });
  return [...store.lock().keys()].toSorted();
}

describe('a bundle for hosts of the RHEL kind', { timeout: 60_000 }, () => {
  it('has what dnf chooses there, and a host that trusts the usual keys alone installs from it', async () => {
    const folder = join(await tempDir(), 'a bundle');
    const answers: string[] = [];
    const images: Needs['images'] = async ({ output }) => {
      answers.push(await output('kubelet', ['a test'], ''));
      return [];
    };
    const paths = await bundled(folder, made.files, { images });
    expect(paths.filter((path) => path.endsWith('.rpm'))).toEqual([
      `${kubernetes}/noarch/kubelet-1.36.4-150500.1.1.noarch.rpm`,
      // What every installation has, …
      `${baseOs}/noarch/policy-1.0-1.noarch.rpm`,
      `${baseOs}/noarch/rocky-release-9.7-1.noarch.rpm`,
      `${baseOs}/noarch/socat-1.8-1.noarch.rpm`,
      // … and what is needed where that is. Nothing that is only recommended, …
      `${baseOs}/noarch/socat-selinux-1.8-1.noarch.rpm`,
      // … and no stream of a module that nobody has turned on.
      `${baseOs}/noarch/web-1.0-1.noarch.rpm`,
    ]);
    expect(answers).toEqual(['kubelet of a test\n']);
    expect(await verifyBundle(folder)).toEqual([]);

    const { url } = await serve(serveFolder(folder, ''));
    const box = await packageSandbox();
    const key = readFileSync(join(folder, 'rocky/RPM-GPG-KEY-Rocky-9'), 'utf8');
    await box.inside(sh`
: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d/* /var/cache/dnf && mkdir -p /etc/yum.repos.d /etc/dnf /etc/pki/rpm-gpg
printf '[main]\ngpgcheck=1\nbest=True\nskip_if_unavailable=False\n' >/etc/dnf/dnf.conf
printf %s ${key} >/etc/pki/rpm-gpg/RPM-GPG-KEY-Rocky-9`);
    const { resources } = await planRole(packageRepos({ rocky: `${url}/rocky` }), { family: 'rhel' });
    const [own, extras] = resources;
    if (own === undefined || extras === undefined) throw new Error('no repositories are configured');
    for (const each of [own, extras]) await converge('dash', each, box);
    await box.inside(sh`dnf -y --releasever=9 install rocky-release policy`);
    for (const each of wishes(url)) await converge('dash', each, box);
    expect(
      (await box.inside(sh`rpm -qa --qf '%{NAME}-%{VERSION}\n' | grep -v ^gpg | sort`)).trim().split('\n'),
    ).toEqual(['kubelet-1.36.4', 'policy-1.0', 'rocky-release-9.7', 'socat-1.8', 'socat-selinux-1.8', 'web-1.0']);
  });

  it('what its sources have wrong is refused and named, and the same command goes on when they are well', async () => {
    const folder = await tempDir();
    const refusal = async (wrong: Record<string, ServedFile>) => {
      const error = await bundled(folder, { ...made.files, ...wrong }).catch((each: unknown) => each);
      return error instanceof KonvergeError ? `${error.message}\n${error.details.said}` : String(error);
    };
    const other = (path: string): ServedFile => made.files[path] ?? { status: 404 };
    expect(await refusal({ '/rocky/RPM-GPG-KEY-Rocky-9': other(`/${kubernetes}/repodata/repomd.xml.key`) })).toMatch(
      `rocky/RPM-GPG-KEY-Rocky-9 is not the key ${made.fingerprint}`,
    );
    const lists = Object.keys(made.files).filter((path) => path.includes('BaseOS') && path.endsWith('primary.xml.gz'));
    expect(await refusal({ [lists[0] ?? '']: other(`/${baseOs}/repodata/repomd.xml`) })).toMatch(
      /primary\.xml\.gz: no source gave it\n.*: its sha256 is/,
    );
    const signature = '/rocky/9/extras/x86_64/os/repodata/repomd.xml.asc';
    expect(await refusal({ [`/${baseOs}/repodata/repomd.xml.asc`]: other(signature) })).toMatch(
      /BaseOS\/x86_64\/os\/repodata\/repomd\.xml: its signature is not good\n[^]*BAD signature/,
    );
    const unsigned = await rpmRepository(await tempDir(), [{ name: 'kubelet', version: '1.36.4-150500.1.1' }]);
    expect(await refusal(serveFolder(unsigned, kubernetes))).toMatch(
      /hosts would refuse them\n.*kubelet-1\.36\.4-150500\.1\.1\.noarch\.rpm: digests SIGNATURES NOT OK/,
    );
    rmSync(join(folder, kubernetes), { recursive: true });
    expect(await bundled(folder, made.files)).toContain(`${kubernetes}/noarch/kubelet-1.36.4-150500.1.1.noarch.rpm`);
  });
});
