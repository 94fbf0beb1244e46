import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { patchMarker } from '../../../kube/paths.ts';
import { type Probe, type Script, sh } from '../../../lib/index.ts';
import { listUpdateChanges, pendingUpdatesProbe, updatesDownloaded, updatesInstalled } from '../../../lib/internal.ts';
import { assertBootSpace, bootSpaceProbe } from '../../../roles/os-patch/boot-space.ts';
import { patchStarted, waitForNode } from '../../../roles/os-patch/node.ts';
import { needsReboot } from '../../../roles/os-patch/reboot.ts';
import { listExcluded } from '../../../roles/os-patch/vars.ts';
import { debRepository, type FakePackage, rpmRepository } from '../../support/package-fixtures.ts';
import { type PackageSandbox, packageSandbox } from '../../support/package-sandbox.ts';
import { converge, runOn } from '../../support/resource-harness.ts';

// Runs the real apt, dpkg, dnf and rpm in an overlay. kubectl is a stub.

const read = async <State>(probe: Probe<State>, box: PackageSandbox): Promise<State> =>
  probe.parse((await runOn('dash', probe.script, box)).stdout);

describe('updates', () => {
  const names = ['tool', 'kubelet', 'skipped-one'];
  const packages: readonly FakePackage[] = names.flatMap((name) =>
    ['1.0-1', '2.0-1'].map((version) => ({ name, version })),
  );
  const exclude = listExcluded({ exclude: ['skipped-*'] });
  let dir: string;
  let debs: string;

  beforeAll(async () => {
    dir = await mkdtemp(join(tmpdir(), 'konverge-updates-'));
    debs = await debRepository(dir, [
      ...packages,
      { name: 'pinned', version: '1.0-1' },
      { name: 'pinned', version: '2.0-1' },
      { name: 'app', version: '1.0-1', depends: ['library'] },
      { name: 'library', version: '1.0-1' },
    ]);
  });
  afterAll(() => rm(dir, { recursive: true }));

  async function aptHost(): Promise<PackageSandbox> {
    const box = await packageSandbox();
    await box.inside(sh`
rm -rf /etc/apt/sources.list.d/* /var/lib/apt/lists/* /var/lib/dpkg/triggers/*
printf 'Package: placeholder\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n' >/var/lib/dpkg/status
echo ${`deb [trusted=yes] file:${debs} ./`} >/etc/apt/sources.list
printf 'Package: pinned\nPin: version 1.0-1\nPin-Priority: 900\n' >/etc/apt/preferences
mkdir -p /etc/apt/preferences.d && printf 'Package: kubelet\nPin: version 2*\nPin-Priority: 900\n' >/etc/apt/preferences.d/kubelet
dpkg -i ${[...names, 'pinned'].map((name) => `${debs}/${name}_1.0-1_all.deb`)}`);
    return box;
  }

  async function update(box: PackageSandbox): Promise<readonly string[]> {
    const pending = await read(pendingUpdatesProbe(exclude), box);
    await converge('dash', updatesDownloaded(pending, exclude), box);
    return (await converge('dash', updatesInstalled(pending, exclude), box)).map(({ path }) => path);
  }

  const installed = async (box: PackageSandbox): Promise<string> =>
    (await box.inside(sh`dpkg-query -W -f ${'${Package}=${Version}${db:Status-Abbrev}'} | sed 's/-1ii//g'`)).trim();

  test('apt keeps Kubernetes packages without a hold, excluded and pinned ones, and edited files', async () => {
    const box = await aptHost();
    await box.inside(sh`echo mine >/etc/tool.conf`);
    expect(await update(box)).toEqual(['tool']);
    expect(await installed(box)).toBe('kubelet=1.0 pinned=1.0 placeholder=1ii skipped-one=1.0 tool=2.0');
    expect(await box.inside(sh`cat /etc/tool.conf`)).toBe('mine\n');
    expect(listUpdateChanges(await read(pendingUpdatesProbe(exclude), box))).toEqual([]);
  });

  test('apt finishes a transaction that ended before a dependency was unpacked', async () => {
    const box = await aptHost();
    await box.inside(sh`dpkg --unpack ${`${debs}/app_1.0-1_all.deb`}`);
    expect(await update(box)).toEqual(['finish an interrupted package transaction']);
    expect(await installed(box)).toMatch(/^app=1.0 kubelet=1.0 library=1.0 .* tool=2.0$/);
  });

  test('apt starts the units that it has stopped, and no others', async () => {
    const box = await aptHost();
    const systemctlStub = `#!/bin/sh
case $* in *is-active*) [ "$3" != idle.service ] ;; *) echo "$*" >>/var/log/units ;; esac`;
    const hooks = `DPkg::Pre-Invoke { "systemctl --quiet stop one two.socket disabled idle"; };
DPkg::Post-Invoke { "systemctl start one.service idle new"; "systemctl restart two.socket"; };`;
    await box.inside(sh`echo ${systemctlStub} >/usr/local/sbin/systemctl && chmod +x /usr/local/sbin/systemctl`);
    const pending = await read(pendingUpdatesProbe(exclude), box);
    await converge('dash', updatesDownloaded(pending, exclude), box);
    await box.inside(sh`echo ${hooks} >/etc/apt/apt.conf.d/99test`);
    await converge('dash', updatesInstalled(pending, exclude), box);
    expect(await box.inside(sh`grep '^start' /var/log/units`)).toBe(
      'start one.service\nstart two.socket\nstart disabled.service\n',
    );
  });

  test('an unreadable repository fails the download', async () => {
    const box = await aptHost();
    await box.inside(sh`echo 'deb [trusted=yes] file:/var/missing ./' >>/etc/apt/sources.list`);
    await expect(update(box)).rejects.toMatchObject({ code: 'CommandFailed' });
    expect(await installed(box)).toContain('tool=1.0');
  });

  test('the transaction outlives the shell that started it, and its failure is reported', async () => {
    const box = await aptHost();
    const hook = (command: string) => sh`echo ${`DPkg::Pre-Invoke { "${command}"; };`} >/etc/apt/apt.conf.d/99test`;
    const pending = await read(pendingUpdatesProbe(exclude), box);
    await converge('dash', updatesDownloaded(pending, exclude), box);
    await box.inside(hook('false'));
    await expect(converge('dash', updatesInstalled(pending, exclude), box)).rejects.toMatchObject({
      code: 'CommandFailed',
    });
    await box.inside(hook("touch /run/begun; timeout 20 sh -c 'until [ -e /run/go ]; do sleep 0.1; done'"));
    let script: Script = sh`:`;
    const recorder = {
      host: 'here',
      upload: () => Promise.resolve(),
      run(given: Script) {
        script = given;
        return Promise.resolve({ code: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), ms: 0 });
      },
    };
    await updatesInstalled(pending, exclude).apply(recorder, undefined, { changed: () => false });
    const probeOutput = await box.inside(sh`setsid sh -c ${script.text} >/dev/null 2>&1 &
timeout 20 sh -c 'until [ -e /run/begun ]; do sleep 0.1; done' && kill -KILL -$! || exit 1
( ${pendingUpdatesProbe(exclude).script} )
touch /run/go
timeout 20 flock /var/lib/konverge/transaction/lock true`);
    expect(pendingUpdatesProbe(exclude).parse(Buffer.from(probeOutput)).isUnfinished).toBe(true);
    expect(await installed(box)).toContain('tool=2.0');
  });

  test('dnf keeps Kubernetes packages without a hold, and excluded and locked ones', async () => {
    const rpms = await rpmRepository(dir, [
      ...packages,
      ...['1.0-1', '2.0-1'].map((version) => ({ name: 'locked', version })),
    ]);
    // Only versionlock is unpacked, because Debian's package also enables plugins that change what dnf installs.
    execFileSync('apt-get', ['download', 'dnf-plugins-core'], { cwd: dir, stdio: 'ignore' });
    const box = await packageSandbox();
    await box.inside(sh`
dpkg --fsys-tarfile ${dir}/dnf-plugins-core_*.deb | tar -x -C / --no-overwrite-dir --wildcards '*/versionlock.*' '*/dnfpluginscore/*' || exit 1
: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d/* /var/cache/dnf && mkdir -p /etc/yum.repos.d /etc/dnf && echo '[main]' >/etc/dnf/dnf.conf
printf '[ours]\nname=ours\nbaseurl=file://%s\ngpgcheck=0\n' ${rpms} >/etc/yum.repos.d/ours.repo
rpm -i ${[...names, 'locked'].map((name) => `${rpms}/noarch/${name}-1.0-1.noarch.rpm`)}
echo 'locked-0:1.0-1.*' >/etc/dnf/plugins/versionlock.list`);
    expect(await update(box)).toEqual(['upgrade tool']);
    expect(await box.inside(sh`rpm -q --qf '%{VERSION} ' ${names}`)).toBe('2.0 1.0 1.0 ');
    expect(listUpdateChanges(await read(pendingUpdatesProbe(exclude), box))).toEqual([]);
  });
});

test('a reboot is needed after a kernel or a system library was installed in this boot', async () => {
  const box = await packageSandbox();
  const needs = async (setup: Script): Promise<boolean> => {
    const script = sh`mount -t tmpfs none /boot && mount -t tmpfs none /var/lib/dpkg/info && ${setup} || exit 9
${needsReboot}`;
    const { code } = await runOn('dash', script, box);
    expect(code).not.toBe(9);
    return code === 0;
  };
  expect(await needs(sh`touch /var/lib/dpkg/info/libc6-dev:amd64.list /boot/initrd.img-6.1.0`)).toBe(false);
  expect(await needs(sh`touch -d 2020-01-01 /boot/vmlinuz-6.1.0`)).toBe(true);
  expect(await needs(sh`touch /var/lib/dpkg/info/libssl3t64:amd64.list`)).toBe(true);
  expect(await needs(sh`touch /run/reboot-required`)).toBe(true);
});

test('the Node counts as recovered once the pods that were Ready have started again', async () => {
  const box = await packageSandbox();
  const before = ['kube-system/proxy|DaemonSet|True|c://1', 'default/broken|DaemonSet|False|c://2'];
  const report = (pods: readonly string[], ready = 'True') =>
    box.inside(sh`printf '%s\n' ${pods} >/run/pods; echo ${`wn01|${ready}|10.0.0.1`} >/run/node`);
  await box.inside(sh`rm -f /usr/bin/kubectl ${patchMarker}
printf '#!/bin/sh\ncat "/run/$5"\n' >/usr/bin/kubectl && chmod 755 /usr/bin/kubectl`);
  await report(before);
  await converge('dash', patchStarted('wn01'), box);
  async function isRecovered(pods: readonly string[], ready?: string): Promise<unknown> {
    await report(pods, ready);
    const wait = waitForNode('wn01');
    return wait.diff(await read(wait.probe, box), { changed: () => false }).length === 0;
  }
  expect(await isRecovered(before)).toBe(true);
  await box.inside(sh`rest=$(tail -n +2 ${patchMarker}); printf '%s\n' earlier-boot "$rest" >${patchMarker}`);
  const restarted = [
    'kube-system/proxy|DaemonSet|True|c://3',
    'default/broken|DaemonSet|False|c://4',
    'default/job|Job|False|',
  ];
  expect(await isRecovered(before)).toBe(false);
  expect(await isRecovered(['kube-system/proxy|DaemonSet|False|c://3'])).toBe(false);
  expect(await isRecovered(restarted, 'False')).toBe(false);
  expect(await isRecovered(restarted)).toBe(true);
});

test.each([
  ['5m', undefined],
  ['4m', expect.stringContaining('3 MiB in /boot, but 2 MiB are free')],
])('whether a new kernel is refused with a /boot of %s and a kernel of 2 MiB', async (size, expected) => {
  const script = sh`mount -t tmpfs -o ${`size=${size}`} none /boot || exit 1
for name in vmlinuz initrd.img; do head -c 1048576 /dev/zero >"/boot/$name-$(uname -r)"; done
${bootSpaceProbe.script}`;
  const space = await read({ ...bootSpaceProbe, script }, await packageSandbox());
  const refusal = await Promise.resolve(space).then(assertBootSpace).catch(String);
  expect(refusal).toEqual(expected);
});
