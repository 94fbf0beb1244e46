import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { assert, expect, test } from 'vitest';
import { nodePackages } from '../../../kube/kubeadm/packages.ts';
import { pkg, sh } from '../../../lib/index.ts';
import { downloadOf, type ReadProbe } from '../../../lib/resources/downloads.ts';
import { type ServedFile, serve } from '../../support/file-server.ts';
import { debRepository, rpmRepository } from '../../support/package-fixtures.ts';
import { packageSandbox } from '../../support/package-sandbox.ts';
import { converge, tempDir } from '../../support/resource-harness.ts';

// Runs the real apt and dnf. The packages contain stubs.
const packages = [
  { name: 'kubernetes-cni', version: '1.0.0-1' },
  { name: 'other', version: '1-1' },
  ...['kubeadm', 'kubelet', 'kubectl'].flatMap((name) => [
    { name, version: '1.34.1-1.1', program: ':', depends: ['kubernetes-cni'], head: ['AutoReq: no'] },
    { name, version: '1.34.2-1.1', program: name === 'kubelet' ? 'exit 1' : ':', head: ['AutoReq: no'] },
  ]),
];

function readFiles(folder: string): Record<string, ServedFile> {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = entries.map(({ parentPath, name }) => join(parentPath, name));
  return Object.fromEntries(
    paths.flatMap((path) => ['/', '/./'].map((root) => [root + relative(folder, path), { body: readFileSync(path) }])),
  );
}

test.each([
  { manager: 'apt', build: debRepository, select: sh`rm -f /etc/apt/apt.conf.d/*` },
  { manager: 'dnf', build: rpmRepository, select: sh`: >/var/lib/dpkg/status` },
])(
  '$manager finds a missing version, and installs staged packages without a request',
  { timeout: 180_000 },
  async ({ build, select }) => {
    const busy = { '/busy/InRelease': { status: 503 }, '/busy/repodata/repomd.xml': { status: 503 } };
    // Like upstream's bucket, this server answers 403 for a minor version that is not published.
    const bucket = ['InRelease', 'Release', 'repodata/repomd.xml'].flatMap((index) =>
      Object.entries({ 34: 200, 35: 403, 36: 403 }).map(([minor, status]) => [`/v1.${minor}/deb/${index}`, { status }]),
    );
    const files = readFiles(await build(await tempDir(), packages));
    const { url, requests } = await serve({ ...files, ...busy, ...Object.fromEntries(bucket) });
    const box = await packageSandbox();
    await box.inside(sh`${select}
rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /var/lib/apt/lists/* /etc/yum.repos.d/* /var/cache/dnf`);
    const read: ReadProbe = async (probe) => probe.parse(Buffer.from(await box.inside(probe.script)));
    function release(version: string, uri = url) {
      const key = { url: `${url}/key` };
      const deb = { uri, suite: '/', components: [], key };
      const resource = nodePackages({ version, upgrade: true, deb, rpm: { baseurl: uri, key } });
      const download = downloadOf(resource);
      assert(download);
      return { ...download, resource };
    }

    const wanted = release('1.34.1');
    expect(await wanted.checkSource(read)).toEqual({ status: 'available' });
    expect(await release('1.34.99').checkSource(read)).toEqual({
      status: 'missing',
      reason: `${url} has no kubeadm 1.34.99; the newest version is 1.34.2-1.1`,
    });
    expect(await release('1.35.0', `${url}/absent`).checkSource(read)).toMatchObject({ status: 'missing' });
    expect(await release('1.35.0', `${url}/busy`).checkSource(read)).toMatchObject({ status: 'unknown' });
    expect(await release('1.35.0', `${url}/v1.35/deb/`).checkSource(read)).toMatchObject({ status: 'missing' });
    expect(await release('1.36.0', `${url}/v1.36/deb/`).checkSource(read)).toMatchObject({ status: 'unknown' });

    await box.inside(sh`echo ${`deb [trusted=yes] ${url} /`} >/etc/apt/sources.list
mkdir -p /etc/yum.repos.d && printf '[ours]\nname=ours\nbaseurl=%s\ngpgcheck=0\n' ${url} >/etc/yum.repos.d/ours.repo`);
    await expect(converge('dash', release('1.34.2').staged(), box)).rejects.toThrow('the new kubelet cannot start');
    await converge('dash', wanted.staged(), box);
    expect(await wanted.isPending(read)).toBe(true);
    await converge('dash', pkg('other'), box);
    requests.length = 0;
    await converge('dash', wanted.resource, box);
    expect(requests).toEqual([]);
    expect(await wanted.isPending(read)).toBe(false);
    expect(await box.inside(sh`find /var/cache -name '*-1.34.1-*.rpm'`)).toBe('');
    expect(await box.inside(sh`ls -d /usr/bin/.konverge* /var/tmp/konverge-versions* 2>/dev/null || :`)).toBe('');
  },
);
