import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  type AnyResource,
  file,
  kernelModule,
  pkg,
  pkgAbsent,
  pkgFile,
  pkgUpgrade,
  sh,
  swapOff,
} from '../../../../lib/index.ts';
import { pendingUpdatesProbe, updatesDownloaded, updatesInstalled } from '../../../../lib/internal.ts';
import { formatChanges } from '../../../../lib/report/changes.ts';
import { debRepository, type FakePackage, rpmRepository } from '../../../support/package-fixtures.ts';
import { type PackageSandbox, packageSandbox } from '../../../support/package-sandbox.ts';
import { converge, noPriorChanges, probeOn, runOn } from '../../../support/resource-harness.ts';

// Compares check mode with real runs of the real apt and dnf, in an overlay.

const packagesFor = (newerDb: string, missing: string): readonly FakePackage[] => [
  { name: 'db', version: '1.0-1' },
  { name: 'db', version: '2.0-1' },
  { name: 'plugin', version: '1.0-1', depends: [newerDb] },
  { name: 'client', version: '1.0-1', depends: ['db'], provides: ['shell'] },
  { name: 'client', version: '2.0-1', depends: [missing] },
];
let dir: string;
const repos = { apt: '', dnf: '' };
type Manager = keyof typeof repos;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'konverge-simulation-'));
  repos.apt = await debRepository(dir, [
    ...packagesFor('db (>= 2)', 'nothing'),
    { name: 'db', version: '1.0-2' },
    { name: 'rival', version: '1.0-1', head: ['Conflicts: db'] },
  ]);
  repos.dnf = await rpmRepository(dir, [
    ...packagesFor('db >= 2', 'nothing'),
    { name: 'a-successor-whose-name-does-not-fit-into-the-column-of-dnf', version: '1.0-1', head: ['Obsoletes: old'] },
    { name: 'old', version: '1.0-1' },
  ]);
});
afterAll(() => rm(dir, { recursive: true }));

const deb = (name: string, version = '1.0-1'): string => `${repos.apt}/${name}_${version}_all.deb`;
const rpm = (name: string): string => `${repos.dnf}/noarch/${name}-1.0-1.noarch.rpm`;

/** Creates a host without package lists, on which version 1.0-1 of `installed` is installed. */
async function host(manager: Manager, ...installed: readonly string[]): Promise<PackageSandbox> {
  const box = await packageSandbox();
  await box.inside(
    manager === 'apt'
      ? sh`
rm -rf /etc/apt/sources.list.d/* /var/lib/apt/lists/* /var/lib/dpkg/triggers/*
printf 'Package: placeholder\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n' >/var/lib/dpkg/status
echo ${`deb [trusted=yes] file:${repos.apt} ./`} >/etc/apt/sources.list
${installed.length === 0 ? sh`` : sh`dpkg -i ${installed.map((name) => deb(name))}`}`
      : sh`
: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d/* /var/cache/dnf && mkdir -p /etc/yum.repos.d /etc/dnf && echo '[main]' >/etc/dnf/dnf.conf
printf '[ours]\nname=ours\nbaseurl=file://%s\ngpgcheck=0\n' ${repos.dnf} >/etc/yum.repos.d/ours.repo
rpm -i ${installed.map(rpm)}`,
  );
  return box;
}

const run = async (box: PackageSandbox, resource: AnyResource): Promise<string> =>
  formatChanges(await converge('dash', resource, box));

const check = async (box: PackageSandbox, resource: AnyResource, ...earlier: AnyResource[]): Promise<string> =>
  formatChanges(await converge('dash', resource, { ...box, check: true, changed: earlier }));

async function expectChanges(box: PackageSandbox, resource: AnyResource, changes: string): Promise<void> {
  expect([await check(box, resource), await run(box, resource)]).toEqual([changes, changes]);
}

const notesOf = async (box: PackageSandbox, resource: AnyResource): Promise<readonly string[] | undefined> =>
  resource.probe.notes?.(await probeOn('dash', resource, box)) ?? [];

const failure = (said: string) => ({ code: 'CommandFailed', details: { said: expect.stringContaining(said) } });

describe('apt', () => {
  const stateOf = (box: PackageSandbox, name = 'db'): Promise<string> =>
    box.inside(sh`dpkg-query -W -f ${'${db:Status-Abbrev}${Version}'} ${name}`);
  const pin = (version: string, priority: number) =>
    sh`printf 'Package: db\nPin: version %s\nPin-Priority: %s\n' ${version} ${priority} >/etc/apt/preferences`;

  test('a hold survives a new version, a failure and a killed run', async () => {
    const box = await host('apt', 'db');
    const hook = (command: string) => sh`echo ${`DPkg::Post-Invoke { "${command}"; };`} >/etc/apt/apt.conf.d/99test`;
    await box.inside(sh`apt-mark hold db`);
    await expectChanges(box, pkg('db', { version: '1.0-2' }), 'db 1.0-1 → 1.0-2, keep the hold of db');
    expect(await stateOf(box)).toBe('hi 1.0-2');

    await box.inside(hook('false'));
    await expect(run(box, pkgFile(deb('db'), { allowDowngrade: true }))).rejects.toMatchObject(failure('Post-Invoke'));
    expect(await stateOf(box)).toBe('hi 1.0-1');

    // A stub of apt-mark fails, which leaves the state of a run that was killed before it.
    await box.inside(sh`${hook('true')}; mv /usr/bin/apt-mark /opt/apt-mark`);
    const latest = pkg('db', { version: '2.0' });
    await expect(run(box, latest)).rejects.toMatchObject({ code: 'CommandFailed' });
    await box.inside(sh`mv /opt/apt-mark /usr/bin/apt-mark`);
    await expectChanges(box, latest, 'hold db');
    expect(await stateOf(box)).toBe('hi 2.0-1');
  });

  test('the hold of a missing package is kept, and that of a removed one is listed', async () => {
    const box = await host('apt');
    await box.inside(sh`apt-get update && apt-mark hold db`);
    await expectChanges(box, pkg('db'), 'install db, keep the hold of db');
    expect(await stateOf(box)).toBe('hi 2.0-1');
    await expect(check(box, pkg('rival', { version: '1.0' }))).rejects.toMatchObject(failure('Conflicts: db'));
    await expectChanges(box, pkgAbsent('db'), 'remove db (2.0-1), unhold db');
  });

  test('check mode does not promise to install a package that an earlier resource installs', async () => {
    const box = await host('apt');
    expect(await check(box, pkg('db'), pkg(['plugin', 'db']))).toBe(
      'install db (depends on pkg plugin db, which installs it first)',
    );
    expect(await check(box, pkg('db'), pkg('db-tools'))).toBe('install db');
  });

  test('check mode fails as the run does, unless an earlier change may remove the cause', async () => {
    const box = await host('apt', 'db');
    await box.inside(sh`apt-mark hold db`);
    for (const unrelated of [file('/etc/motd', { content: '' }), kernelModule('overlay'), swapOff()])
      await expect(check(box, pkg('plugin'), unrelated)).rejects.toMatchObject(failure('Depends: db (>= 2)'));
    await expect(check(box, pkg('plugn'))).rejects.toMatchObject({ code: 'PackageMissing' });
    await expect(check(box, pkg('db', { version: '3' }))).rejects.toThrow('available versions are 2.0-1');
    expect(await box.inside(sh`ls /var/lib/apt/lists`)).toBe('');
    expect(await check(box, pkg('plugn'), file('/etc/apt/sources.list', { content: '' }))).toBe('install plugn');

    await expect(run(box, pkg('plugin'))).rejects.toMatchObject(failure('Depends: db (>= 2)'));
    await expect(check(box, pkgFile(deb('plugin')))).rejects.toMatchObject(failure('Depends: db (>= 2)'));
    expect(await check(box, pkg('plugin'), pkg('db', { hold: false }))).toBe(
      'install plugin (depends on pkg db, without which apt-get install plugin would fail)',
    );
    await box.inside(sh`echo 'deb [trusted=yes] file:/opt/gone ./' >/etc/apt/sources.list`);
    expect(await check(box, pkg('plugn'))).toBe('install plugn');
  });

  test('pins are followed, also to an older version', async () => {
    const box = await host('apt');
    await box.inside(pin('1.0-1', 990));
    await run(box, pkg('db', { version: '1.0' }));
    expect(await stateOf(box)).toBe('ii 1.0-1');

    const upgradeAndPin = sh`dpkg -i ${deb('db', '2.0-1')}; ${pin('1.0-1', 1002)}`;
    for (const resource of [pkgUpgrade(), pkg('db', { latest: true })]) {
      await box.inside(upgradeAndPin);
      await expectChanges(box, resource, 'db 2.0-1 → 1.0-1');
    }
    await box.inside(upgradeAndPin);
    const probe = pendingUpdatesProbe([]);
    const pending = probe.parse((await runOn('dash', probe.script, box)).stdout);
    await run(box, updatesDownloaded(pending, []));
    await expectChanges(box, updatesInstalled(pending, []), 'db 2.0-1 → 1.0-1');
    expect(await stateOf(box)).toBe('ii 1.0-1');
    await expectChanges(box, pkg('rival', { version: '1.0' }), 'install rival: 1.0, remove db (conflict) (1.0-1)');
  });

  test('an upgrade that is kept back is a note, and an impossible one fails check mode', async () => {
    const box = await host('apt', 'db', 'client');
    await box.inside(sh`apt-mark hold db`);
    expect(await notesOf(box, pkgUpgrade())).toEqual([expect.stringContaining('upgrade of client, because')]);
    await expect(check(box, pkg('client', { latest: true }))).rejects.toMatchObject(failure('Depends: nothing'));
    await box.inside(sh`dpkg -i --force-depends ${deb('client', '2.0-1')}`);
    await expect(check(box, pkgUpgrade())).rejects.toMatchObject(failure('Depends: nothing'));
  });

  test('a partly installed package is completed, replaced or removed', async () => {
    const box = await host('apt');
    await box.inside(sh`apt-get update; dpkg --unpack ${deb('db')}`);
    await run(box, pkg('db'));
    expect(await stateOf(box)).toBe('ii 1.0-1');

    const breakScript = sh`dpkg --unpack ${deb('db')}; echo 'exit 1' >>/var/lib/dpkg/info/db.postinst; ! dpkg --configure db`;
    await box.inside(breakScript);
    await expectChanges(box, pkg('db', { version: '2.0' }), 'db 1.0-1 half-configured → 2.0');
    await box.inside(breakScript);
    await expectChanges(box, pkgAbsent('db'), 'remove db (1.0-1)');

    await box.inside(sh`dpkg --unpack ${deb('plugin')}`);
    await run(box, pkg('plugin'));
    expect(await stateOf(box)).toBe('ii 2.0-1');

    const interrupt = sh`sed -i '/^Package: plugin/,/^$/s/^Status: .*/Status: install reinstreq half-installed/' /var/lib/dpkg/status`;
    // Each run fails unless the package reaches the desired state.
    for (const resource of [pkg('plugin'), pkgFile(deb('plugin')), pkgAbsent('plugin')]) {
      await box.inside(interrupt);
      expect(await run(box, resource)).toContain('plugin');
    }
  });
});

describe('dnf', () => {
  const configure = (line: string) => sh`echo ${line} >>/etc/dnf/dnf.conf`;

  test('a command that ignores the holds is refused if it changes another held package', async () => {
    const box = await host('dnf', 'db', 'client');
    await box.inside(configure('excludepkgs=db client'));
    const held = (name: string) => ({ code: 'Refused', message: expect.stringContaining(`held packages: ${name}`) });
    await expect(check(box, pkg('plugin'))).rejects.toMatchObject(failure('filtered out by exclude'));
    await expect(run(box, pkg('plugin', { version: '1.0' }))).rejects.toMatchObject(held('db'));
    await expect(run(box, pkgFile({ from: rpm('plugin') }))).rejects.toMatchObject(held('db'));
    await expect(run(box, pkgAbsent('db'))).rejects.toMatchObject(held('client'));
    expect(await box.inside(sh`rpm -q db client`)).toBe('db-1.0-1.noarch\nclient-1.0-1.noarch\n');
  });

  test('check mode foresees an unknown, a protected and a replaced package', async () => {
    const box = await host('dnf', 'db', 'old');
    await box.inside(configure('protected_packages=db'));
    await expect(check(box, pkg('plugn'))).rejects.toMatchObject({ code: 'PackageMissing' });
    await expect(check(box, pkgAbsent('db'))).rejects.toMatchObject(failure('protected packages: db'));
    const successor = 'a-successor-whose-name-does-not-fit-into-the-column-of-dnf';
    expect(await check(box, pkg(successor))).toBe(`install ${successor}, remove old (conflict) (1.0-1)`);
  });

  test('notes name an upgrade that dnf skips, a versionlock and a provider', async () => {
    const box = await host('dnf', 'db', 'client');
    await box.inside(sh`${configure('best=False')}
mkdir -p /etc/dnf/plugins; echo 'db-0:1.0-1.*' >/etc/dnf/plugins/versionlock.list`);
    const latest = pkg('client', { latest: true });
    const state = await probeOn('dash', latest, box);
    expect(latest.diff(state, noPriorChanges)).toEqual([]);
    expect(latest.probe.notes?.(state)).toEqual([expect.stringContaining('upgrade of client, because')]);
    const faultsOf = async (resource) => resource.probe.faults(await probeOn('dash', resource, box));
    expect(await faultsOf(pkg('db', { hold: false }))).toMatchObject([{ id: 'package-locked' }]);
    expect(await faultsOf(pkg('db'))).toEqual([]);
    expect(await faultsOf(pkgUpgrade())).toEqual([]);
    expect(await notesOf(box, pkgAbsent('shell'))).toEqual([expect.stringContaining('client provides shell')]);
    await box.inside(sh`sed -i s/best=False/best=True/ /etc/dnf/dnf.conf`);
    await expect(check(box, pkgUpgrade())).rejects.toMatchObject(failure('nothing provides nothing'));
  });
});
