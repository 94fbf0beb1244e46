import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { verifyBundle } from '../../../commands/bundle/checksums.ts';
import { makeBundle } from '../../../commands/bundle/make.ts';
import { openStore } from '../../../commands/bundle/store.ts';
import { planRole } from '../../../entries/testing.ts';
import { KonvergeError } from '../../../lib/core/errors.ts';
import type { Needs } from '../../../lib/resources/needs.ts';
import { pkg } from '../../../lib/resources/packages/package.ts';
import { packageRepo } from '../../../lib/resources/packages/package-repo.ts';
import { sh } from '../../../lib/script/sh.ts';
import { packageRepos } from '../../../roles/package-repos/index.ts';
import { type ServedFile, serve } from '../../support/file-server.ts';
import { rpmRepository } from '../../support/package-fixtures.ts';
import { packageSandbox } from '../../support/package-sandbox.ts';
import { converge, tempDir } from '../../support/resource-harness.ts';
import { createRockyMirror, type RockyMirror, serveFolder } from './rocky-mirror.ts';
import { baseOs, kubernetes, rockyWithKey } from './rocky-system.ts';

let mirror: RockyMirror;
beforeAll(async () => {
  mirror = await createRockyMirror();
});

const declareResources = (url: string) => [
  packageRepo('kubernetes', {
    rpm: { baseurl: `${url}/${kubernetes}/`, key: { url: `${url}/${kubernetes}/repodata/repomd.xml.key` } },
  }),
  pkg('web'),
  pkg('kubelet', { version: '1.36.4', hold: true }),
];

/** Creates a Rocky Linux bundle from a mirror with these files, and returns its paths. */
async function createBundle(
  folder: string,
  files: Record<string, ServedFile>,
  extraNeeds: Needs = {},
): Promise<readonly string[]> {
  const { url } = await serve(files);
  const store = openStore(folder, { warn: () => undefined, stallSeconds: 2 });
  const needs = [...declareResources(url).flatMap((resource) => resource.needs ?? []), extraNeeds];
  await makeBundle(store, [{ system: rockyWithKey(mirror.fingerprint), needs }], {
    override: '',
    pathOf: (source) => source.slice(url.length + 1),
    urlsOf: (path) => [`${url}/${path}`],
    namesOf: (ref) => [ref],
  });
  return [...store.lock().keys()].toSorted();
}

describe('a bundle for RHEL-family hosts', () => {
  it('contains the packages that dnf resolves, and a host installs them with signature checks on', async () => {
    const folder = join(await tempDir(), 'a bundle');
    const outputs: string[] = [];
    const images: Needs['images'] = async ({ output }) => {
      outputs.push(await output('kubelet', ['a test'], ''));
      return [];
    };
    const paths = await createBundle(folder, mirror.files, { images });
    expect(paths.filter((path) => path.endsWith('.rpm'))).toEqual([
      `${kubernetes}/noarch/kubelet-1.36.4-150500.1.1.noarch.rpm`,
      // The base installation.
      `${baseOs}/noarch/policy-1.0-1.noarch.rpm`,
      `${baseOs}/noarch/rocky-release-9.7-1.noarch.rpm`,
      `${baseOs}/noarch/socat-1.8-1.noarch.rpm`,
      // A conditional dependency. Weak dependencies are excluded.
      `${baseOs}/noarch/socat-selinux-1.8-1.noarch.rpm`,
      // The non-modular version, because the module stream is not enabled.
      `${baseOs}/noarch/web-1.0-1.noarch.rpm`,
    ]);
    expect(outputs).toEqual(['kubelet of a test\n']);
    expect(await verifyBundle(folder)).toEqual([]);

    const { url } = await serve(serveFolder(folder, ''));
    const sandbox = await packageSandbox();
    const key = readFileSync(join(folder, 'rocky/RPM-GPG-KEY-Rocky-9'), 'utf8');
    await sandbox.inside(sh`
: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d/* /var/cache/dnf && mkdir -p /etc/yum.repos.d /etc/dnf /etc/pki/rpm-gpg
printf '[main]\ngpgcheck=1\nbest=True\nskip_if_unavailable=False\n' >/etc/dnf/dnf.conf
printf %s ${key} >/etc/pki/rpm-gpg/RPM-GPG-KEY-Rocky-9`);
    const { resources } = await planRole(packageRepos({ rocky: `${url}/rocky` }), { family: 'rhel' });
    const [base, extras] = resources;
    if (base === undefined || extras === undefined) throw new Error('no repositories are configured');
    for (const repo of [base, extras]) await converge('dash', repo, sandbox);
    await sandbox.inside(sh`dnf -y --releasever=9 install rocky-release policy`);
    for (const resource of declareResources(url)) await converge('dash', resource, sandbox);
    expect(
      (await sandbox.inside(sh`rpm -qa --qf '%{NAME}-%{VERSION}\n' | grep -v ^gpg | sort`)).trim().split('\n'),
    ).toEqual(['kubelet-1.36.4', 'policy-1.0', 'rocky-release-9.7', 'socat-1.8', 'socat-selinux-1.8', 'web-1.0']);
  });

  it('rejects a wrong key, checksum or signature, and resumes once the mirror is correct', async () => {
    const folder = await tempDir();
    const bundleError = async (overrides: Record<string, ServedFile>) => {
      const error = await createBundle(folder, { ...mirror.files, ...overrides }).catch((thrown: unknown) => thrown);
      return error instanceof KonvergeError ? `${error.message}\n${error.details.said}` : String(error);
    };
    const fileAt = (path: string): ServedFile => mirror.files[path] ?? { status: 404 };
    expect(
      await bundleError({ '/rocky/RPM-GPG-KEY-Rocky-9': fileAt(`/${kubernetes}/repodata/repomd.xml.key`) }),
    ).toMatch(`rocky/RPM-GPG-KEY-Rocky-9 is not the key ${mirror.fingerprint}`);
    const lists = Object.keys(mirror.files).filter((path) => path.includes('BaseOS') && path.includes('primary.xml.'));
    expect(await bundleError({ [lists[0] ?? '']: fileAt(`/${baseOs}/repodata/repomd.xml`) })).toMatch(
      /primary\.xml\.(gz|zst): download failed from every source\n.*: checksum mismatch/,
    );
    const signature = '/rocky/9/extras/x86_64/os/repodata/repomd.xml.asc';
    expect(await bundleError({ [`/${baseOs}/repodata/repomd.xml.asc`]: fileAt(signature) })).toMatch(
      /BaseOS\/x86_64\/os\/repodata\/repomd\.xml: invalid signature\n[^]*BAD signature/,
    );
    const unsigned = await rpmRepository(await tempDir(), [{ name: 'kubelet', version: '1.36.4-150500.1.1' }]);
    expect(await bundleError(serveFolder(unsigned, kubernetes))).toMatch(
      /hosts would reject them\n.*kubelet-1\.36\.4-150500\.1\.1\.noarch\.rpm: digests SIGNATURES NOT OK/,
    );
    rmSync(join(folder, kubernetes), { recursive: true });
    expect(await createBundle(folder, mirror.files)).toContain(
      `${kubernetes}/noarch/kubelet-1.36.4-150500.1.1.noarch.rpm`,
    );
  });
});
