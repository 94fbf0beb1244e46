/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [kube/containerd, kube/host, roles/containerd, roles/package-repos, roles/proxy-and-ca]
proves:
  Proxy and registry passwords: hosts without a cluster
*/

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { changed, lab, type SiteRun, site, ssh } from '../e2e/site.ts';
import { mirror } from '../lab/layout.ts';
import { mirroredVersions } from '../lab/releases.ts';
import {
  host,
  type PrivateRegistry,
  proxyAddress,
  registryAddress,
  startProxy,
  startRegistry,
} from './private-services.ts';

/** Proxy and registry passwords, and containerd's merged configuration, on one host that is reset before and after. */

const folder = mkdtempSync(join(tmpdir(), 'konverge-credentials-'));
const proxyLogin = { user: 'svc', password: 'sesame%@100%' };
const login = { user: 'robot$ci', password: `sesame"\\ %@'ö` };
const succeeded = { code: 0, failures: [] };
const pause = 'pause:3.10.1';
let registry: PrivateRegistry;

function configure(vars: object, ...args: readonly string[]): SiteRun {
  const file = join(folder, 'vars.yaml');
  writeFileSync(file, JSON.stringify({ trustedCAs: registry.certificate, ...vars }));
  return site('--limit', host, '--tags', 'proxy-and-ca,package-repos,runc,containerd', '-e', `@${file}`, ...args);
}

const removeImages = (): string => ssh(host, 'ctr -n k8s.io images ls -q | xargs -r ctr -n k8s.io images rm --sync');
const findReadablePasswords = (): string =>
  ssh(
    host,
    'systemctl show containerd | grep sesame; find /etc /var/lib/konverge -type f -perm -004 -exec grep -l sesame {} +; :',
  );

beforeAll(async () => {
  lab('reset', host);
  startProxy(folder, proxyLogin);
  registry = await startRegistry(folder, login);
});

afterAll(() => {
  registry?.stop();
  rmSync(folder, { recursive: true });
  lab('reset', host);
});

it('apt, downloads and containerd use a proxy whose password has % and @', async () => {
  const proxy = { http: `http://svc:sesame%25@100%@${proxyAddress}` };
  const plan = join(folder, 'plan.json');
  const check = configure({ proxy }, '--check', '--diff', '--out', plan);
  const run = configure({ proxy }, '--diff');
  expect([check, run]).toMatchObject([succeeded, succeeded]);
  expect([check, run].map(({ stdout, stderr }) => stdout + stderr).join('')).not.toContain('sesame');
  expect(await registry.pull(`${mirror.registry}/${pause}`)).toBe('');
  const log = ssh(host, 'cat /var/log/squid/access.log');
  for (const client of [/\.deb Debian.*APT/, /\.tar\.gz curl/, /\/blobs\/.* containerd/])
    expect(log).toMatch(new RegExp(`^svc 200 .*${client.source}`, 'm'));
  expect(findReadablePasswords()).toBe('');
  expect(changed(configure({ proxy }))).toEqual([]);
});

it('a new proxy password restarts containerd, and removing the proxy leaves no password behind', async () => {
  expect(configure({ proxy: { http: `http://svc:wrong-sesame@${proxyAddress}` } })).toMatchObject(succeeded);
  expect(await registry.pull(`${mirror.registry}/${pause}`)).toContain('407');
  const run = configure({}, '--diff');
  expect(run).toMatchObject(succeeded);
  expect(run.stdout).not.toContain('sesame');
  expect(ssh(host, 'grep -rl sesame /etc /root/.curlrc; :')).toBe('');
});

describe.each(mirroredVersions('containerd'))('containerd %s', (version) => {
  const withSettings = (containerd: object) => configure({ versions: { containerd: version }, containerd });
  const logins = { [registryAddress]: login };

  it('pulls from a registry that issues tokens only with the login', async () => {
    expect(withSettings({})).toMatchObject(succeeded);
    removeImages();
    expect(await registry.pull(`${registryAddress}/${pause}`)).toMatch(/denied|authoriz/i);
    expect(withSettings({ logins })).toMatchObject(succeeded);
    expect(await registry.pull(`${registryAddress}/${pause}`)).toBe('');
    expect(findReadablePasswords()).toBe('');
    expect(changed(withSettings({ logins }))).toEqual([]);
  });

  it('uses the login for a mirror, with another data root and default runtime', async () => {
    const plugin = version.startsWith('1.') ? 'io.containerd.grpc.v1.cri' : 'io.containerd.cri.v1.runtime';
    const extra = `imports = ["/etc/containerd/conf.d/*.toml"]
[plugins."${plugin}".containerd]
default_runtime_name = "other"
runtimes.other.runtime_type = "io.containerd.runc.v2"`;
    const registries = { 'private.invalid': { mirrors: [`https://${registryAddress}`] } };
    // overlayfs cannot use the container's root file system, so the new root is on the same volume as the default one.
    const root = `/var/lib/containerd/moved-${version}`;
    expect(withSettings({ logins, registries, extra, root })).toMatchObject(succeeded);
    expect(await registry.pull(`private.invalid/${pause}`)).toBe('');
    expect(ssh(host, `ls ${root}/io.containerd.content.v1.content/blobs/sha256`)).not.toBe('');
    ssh(host, `ctr -n k8s.io run -d --null-io private.invalid/${pause} running`);
    const refused = withSettings({ logins, registries, extra });
    ssh(host, 'ctr -n k8s.io tasks rm -f running && ctr -n k8s.io containers rm running');
    expect(refused.failures).toMatchObject([{ error: { code: 'Refused', message: expect.stringContaining(root) } }]);
    expect(changed(refused)).toEqual([]);
  });
});
