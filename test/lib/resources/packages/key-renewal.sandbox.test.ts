import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { fakeFacts, host, realHosts } from '../../../../entries/testing.ts';
import { pkg } from '../../../../lib/resources/packages/package.ts';
import { packageRepo } from '../../../../lib/resources/packages/package-repo.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { kubePackages } from '../../../../roles/kube-packages/index.ts';
import { usableRepository } from '../../../../roles/preflight/repository.ts';
import { dateIn, expiringKey } from '../../../support/expiring-key.ts';
import { debRepository, rpmRepository } from '../../../support/package-fixtures.ts';
import { emptyDebianHost, type PackageSandbox, packageSandbox } from '../../../support/package-sandbox.ts';
import { converge, noPriorChanges, probeOn, sessionOn } from '../../../support/resource-harness.ts';
import { stopGpgAgent } from '../../../support/signing.ts';

// Runs the real gpg, apt, dnf and rpm, with three versions of one key and a key with a different fingerprint.
let dir: string;
let keys: Record<'expired' | 'expiring' | 'extended' | 'other', string>;
let fingerprints: Record<'ours' | 'other', string>;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'kr-'));
  const home = await mkdtemp(join(dir, 'g'));
  const [ours, other] = [expiringKey(home, 'ours'), expiringKey(home, 'other', 'ed25519')];
  keys = {
    expired: ours.expiringIn(-2),
    expiring: ours.expiringIn(3),
    extended: ours.expiringIn(700),
    other: other.expiringIn(700),
  };
  fingerprints = { ours: ours.fingerprint, other: other.fingerprint };
  const packages = ['kubeadm', 'kubelet', 'kubectl'].map((name) => ({ name, version: '1.29.6-1.1' }));
  const deb = await debRepository(dir, packages);
  // apt 3 rejects an expired key only for a signature from after its expiry.
  ours.clearSignNow(join(deb, 'Release'), join(deb, 'InRelease'));
  const rpm = await rpmRepository(dir, packages.slice(0, 2), ours);
  ours.detachSign(join(rpm, 'repodata/repomd.xml'), join(rpm, 'repodata/repomd.xml.asc'));
  await debRepository(join(dir, 'distribution'), [{ name: 'konverge-tool', version: '1' }]);
  await stopGpgAgent(home);
});
afterAll(() => rm(dir, { recursive: true }));

const publish = (key: string) => writeFile(join(dir, 'Release.key'), key);
const url = () => `file://${dir}/Release.key`;
const options = (key: { url: string; sha256?: string } = { url: url() }) => ({
  deb: { uri: `file://${dir}/deb/`, suite: '/', key },
  rpm: { baseurl: `file://${dir}/rpm`, key },
});
const repo = () => packageRepo('kubernetes', { ...options(), rpm: { ...options().rpm, repoGpgcheck: true } });
const keyPaths = { apt: '/etc/apt/keyrings/kubernetes.asc', dnf: '/etc/pki/rpm-gpg/RPM-GPG-KEY-kubernetes' };

/** Creates a configured host with this key installed. gpg-agent is removed, because dnf would leave it running. */
async function hostWith(manager: 'apt' | 'dnf', key: string): Promise<PackageSandbox> {
  const box = await packageSandbox();
  await box.inside(
    manager === 'apt'
      ? sh`${emptyDebianHost}; rm -f /usr/bin/gpg`
      : sh`: >/var/lib/dpkg/status; rm -rf /etc/yum.repos.d /var/cache/dnf /usr/bin/gpg-agent; mkdir -p /etc/yum.repos.d /etc/dnf; echo '[main]' >/etc/dnf/dnf.conf`,
  );
  await publish(keys.expiring);
  await converge('dash', repo(), box);
  await box.inside(sh`printf %s ${key} >${keyPaths[manager]}`);
  return box;
}

/** Returns what `--check` would report. */
async function check(box: PackageSandbox, resource = repo()) {
  const state = await probeOn('dash', resource, box);
  return resource.refuse?.(state) ?? resource.diff(state, noPriorChanges);
}

const renewed = { path: 'key', from: `expired on ${dateIn(-2)}`, to: `expires on ${dateIn(700)}` };

describe.each(['apt', 'dnf'] as const)('key renewal with %s', (manager) => {
  const installed = (box: PackageSandbox) => box.inside(sh`cat ${keyPaths[manager]}`);

  test('an expired key is refused with the cause until it is extended, and is then renewed once', async () => {
    const box = await hostWith(manager, keys.expired);
    await publish(keys.other);
    const refusal = {
      code: 'Refused',
      message: expect.stringContaining('has a different fingerprint'),
      details: {
        said: `installed: ${fingerprints.ours}\noffered:   ${fingerprints.other}`,
        fix: expect.stringContaining(`delete ${keyPaths[manager]}`),
      },
    };
    expect(await check(box)).toMatchObject(refusal);
    await expect(converge('dash', repo(), box)).rejects.toMatchObject(refusal);
    await publish(keys.extended + keys.other);
    await expect(converge('dash', repo(), box)).rejects.toMatchObject(refusal);
    await publish(keys.expired);
    await expect(converge('dash', repo(), box)).rejects.toMatchObject({
      message: `repository kubernetes: its key ${fingerprints.ours} expired on ${dateIn(-2)}, and the copy at ${url()} has expired too`,
      details: { fix: expect.stringContaining('kubernetesKeyUrl') },
    });
    await rm(join(dir, 'Release.key'));
    expect(await check(box)).toMatchObject({
      message: expect.stringContaining('did not return a key'),
      details: { said: expect.stringContaining('curl: (37)') },
    });

    await publish(keys.extended);
    expect(await check(box)).toEqual([renewed]);
    expect(await installed(box)).toBe(keys.expired);
    expect(await converge('dash', repo(), box)).toEqual([renewed]);
    expect(await installed(box)).toBe(keys.extended);
    expect(await converge('bash --posix', repo(), box)).toEqual([]);
    // A valid key is not downloaded.
    expect((await probeOn('dash', repo(), box)).expiry?.offered).toHaveLength(0);
  });

  test('a key that expires soon causes no change or failure until it is extended', async () => {
    const box = await hostWith(manager, keys.expiring);
    for (const published of [keys.expiring, keys.expired, '<html>log in</html>']) {
      await publish(published);
      expect(await converge('dash', repo(), box)).toEqual([]);
    }
    await publish(keys.extended);
    expect(await converge('busybox sh', repo(), box)).toEqual([{ ...renewed, from: `expires on ${dateIn(3)}` }]);
    expect(await check(box)).toEqual([]);
  });
});

describe.each(['apt', 'dnf'] as const)('the fallback URL with %s', (manager) => {
  const publishFallback = (key: string) => writeFile(join(dir, 'newest.key'), key);
  const repository = () => {
    const { deb, rpm } = options();
    const key = { url: url(), fallbackUrl: `file://${dir}/newest.key` };
    return { deb: { ...deb, components: [], key }, rpm: { ...rpm, key } };
  };
  const preflight = (ignore: string[] = []) => usableRepository(repository(), ignore);

  test.each(['no key', 'the expired key'])(
    'extends the key of a host with %s, unless the fingerprint differs',
    async (has) => {
      const box = await hostWith(manager, has === 'no key' ? '' : keys.expired);
      await publish(keys.expired);
      await publishFallback(keys.other);
      await expect(converge('busybox sh', preflight(), { ...box, check: true })).rejects.toMatchObject({
        message: expect.stringContaining(`expired on ${dateIn(-2)}`),
        details: { touched: false, fix: expect.stringMatching(/kubernetesKeyUrl.*add repository to preflight.ignore/) },
      });
      expect(await converge('dash', preflight(['repository']), box)).toEqual([]);

      await publishFallback(keys.extended);
      expect(await probeOn('bash --posix', preflight(), box)).toEqual({});
      await converge('dash', packageRepo('kubernetes', repository()), box);
      expect(await box.inside(sh`cat ${keyPaths[manager]}; ls -d /var/tmp/konverge-apt.* 2>/dev/null; :`)).toBe(
        keys.extended,
      );
      expect(await converge('dash', pkg('kubelet'), box)).toEqual([{ path: 'install kubelet' }]);
      // Nothing is downloaded any more.
      await publishFallback('');
      expect(await probeOn('dash', preflight(), box)).toEqual({});
    },
  );

  test.each(['no key', 'the expired key'])(
    'a host with %s finds the only extended copy among further URLs',
    async (has) => {
      const box = await hostWith(manager, has === 'no key' ? '' : keys.expired);
      await Promise.all([publish(keys.expired), publishFallback(keys.expired)]);
      for (const name of ['other', 'extended', 'expiring'] as const)
        await writeFile(join(dir, `${name}.key`), keys[name]);
      const { deb, rpm } = repository();
      const extraFallbackUrls = ['missing', 'other', 'extended', 'expiring'].map((name) => `file://${dir}/${name}.key`);
      // The newest known version has no fallbackUrl.
      const key = { ...(has === 'no key' ? { url: url() } : deb.key), extraFallbackUrls };
      const later = { deb: { ...deb, key }, rpm: { ...rpm, key } };
      expect(await probeOn('busybox sh', usableRepository(later, []), box)).toEqual({});
      await converge('dash', packageRepo('kubernetes', later), box);
      expect(await box.inside(sh`cat ${keyPaths[manager]}`)).toBe(keys.extended);
    },
  );
});

describe('apt', () => {
  test('an expired key does not stop packages of other repositories from being installed first', async () => {
    const box = await hostWith('apt', keys.expired);
    await box.inside(sh`
rm -r /var/lib/apt/lists/*
echo ${`deb [trusted=yes] file://${dir}/distribution/deb ./`} >/etc/apt/sources.list`);
    expect(await converge('dash', pkg('konverge-tool'), box)).toHaveLength(1);
    await expect(box.inside(sh`apt-get update`)).rejects.toThrow(/EXPKEYSIG|Expired on/);
  });

  test('a new host fails if the published key has expired', async () => {
    const box = await hostWith('apt', '');
    await publish(keys.expired);
    await expect(converge('dash', repo(), box)).rejects.toMatchObject({
      message: 'repository kubernetes: its key has expired; nothing was configured',
      details: { fix: expect.stringContaining('kubernetesKeyUrl') },
    });
  });

  test('preflight refuses a wrong key, and notes a repository that cannot be reached', async () => {
    const box = await hostWith('apt', '');
    const preflight = (uri = options().deb.uri) =>
      usableRepository({ ...options(), deb: { ...options().deb, uri, components: [] } }, []);
    const notesOf = async (resource = preflight()) =>
      resource.probe.notes?.(await probeOn('dash', resource, box)) ?? [];
    await publish(keys.other);
    await expect(converge('dash', preflight(), box)).rejects.toThrow('apt rejects its signature');
    expect(await notesOf(preflight('file:///opt/gone/'))).toEqual([expect.stringContaining('cannot be read yet')]);
    await publish('<html>');
    expect(await notesOf()).toEqual([expect.stringContaining('returns no key')]);
  });

  test('a pinned key is renewed by changing its sha256', async () => {
    const box = await hostWith('apt', keys.expired);
    const pinned = (key: string) =>
      packageRepo('kubernetes', options({ url: url(), sha256: createHash('sha256').update(key).digest('hex') }));
    await publish(keys.extended);
    expect(await check(box, pinned(keys.expired))).toMatchObject({
      details: { fix: expect.stringContaining('sha256') },
    });
    expect(await converge('dash', pinned(keys.extended), box)).toMatchObject([{ path: 'replace key' }]);
  });

  test('the kube-packages role renews the key from another URL', async () => {
    const box = await hostWith('apt', keys.expired);
    await box.inside(sh`
dpkg --purge --force-all kubeadm kubelet kubectl
cat >/usr/bin/systemctl <<'END'
#!/bin/sh
# Stub: kubelet.service exists and is enabled.
printf 'Id=kubelet.service\nLoadState=loaded\nActiveState=active\nUnitFileState=enabled\n'
END`);
    const node = { ...host('node', '127.0.0.1'), ssh: {}, become: { method: 'none' as const }, local: true };
    const hosts = realHosts([node], async () => ({
      host: node,
      facts: fakeFacts(node),
      session: sessionOn('dash', box),
    }));
    const newer = { url: `file://${dir}/newer.key` };
    const run = (dry = false) =>
      hosts.run(kubePackages({ version: '1.29.6', ...options(newer) }), 'node', { check: dry });
    await writeFile(join(dir, 'newer.key'), keys.other);
    await expect(run()).rejects.toThrow('has a different fingerprint');
    await writeFile(join(dir, 'newer.key'), keys.extended);
    const changed = ['node: packageRepo kubernetes', 'node: pkg kubeadm kubelet kubectl'];
    // The check expects kubelet to install kubernetes-cni, which this stub of the package does not.
    expect((await run(true)).said()).toEqual([...changed, 'node: pkg kubernetes-cni']);
    expect(await box.inside(sh`cat ${keyPaths.apt}`)).toBe(keys.expired);
    expect((await run()).said()).toEqual(changed);
    expect(await box.inside(sh`cat ${keyPaths.apt}`)).toBe(keys.extended);
    expect((await run()).said()).toEqual([]);
  });
});

describe('rpm', () => {
  const importedExpiry = async (box: PackageSandbox) => {
    const listing = await box.inside(sh`rpm -q gpg-pubkey --qf '%{DESCRIPTION}\n' | gpg --show-keys`);
    return [...listing.matchAll(/expire[sd]: ([\d-]+)/g)].map(([, date]) => date);
  };

  test.each(['expired', 'extended'] as const)('the imported key is renewed when the key file is %s', async (file) => {
    const box = await hostWith('dnf', keys[file]);
    await box.inside(sh`printf %s ${keys.expired} >/var/old.asc; rpm --import /var/old.asc`);
    expect(await importedExpiry(box)).toEqual([dateIn(-2)]);
    await publish(keys.extended);
    const copy = { ...renewed, path: expect.stringMatching(/^rpm gpg-pubkey-/) };
    const changes = file === 'expired' ? [renewed, copy] : [copy];
    expect(await check(box)).toEqual(changes);
    expect(await converge('dash', repo(), box)).toEqual(changes);
    expect(await importedExpiry(box)).toEqual([dateIn(700)]);
    expect(await check(box)).toEqual([]);
    expect(await converge('dash', pkg('kubelet'), box)).toHaveLength(1);
  });

  test('the imported key is renewed when the key file was missing', async () => {
    const box = await hostWith('dnf', keys.expired);
    await box.inside(sh`rpm --import ${keyPaths.dnf}; rm ${keyPaths.dnf}`);
    await publish(keys.extended);
    expect(await converge('dash', repo(), box)).toEqual([{ path: 'install key', to: url() }]);
    expect(await importedExpiry(box)).toEqual([dateIn(700)]);
  });

  test('an expired key is accepted before rpm 4.18', async () => {
    const box = await hostWith('dnf', keys.expired);
    await publish(keys.expired);
    // The stub only reports the rpm version of Rocky Linux 9.
    await box.inside(sh`printf '#!/bin/sh\necho RPM version 4.16.1.3\n' >/usr/sbin/rpm; chmod 755 /usr/sbin/rpm`);
    expect(await check(box)).toEqual([]);
  });
});
