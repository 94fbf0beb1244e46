import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  absent,
  acceptNotes,
  type Ensurable,
  fileContent,
  onChange,
  pkg,
  pkgAbsent,
  pkgFile,
  pkgUpgrade,
  type Step,
  sh,
  tasks,
} from '../../../../lib/index.ts';
import { formatChanges } from '../../../../lib/report/changes.ts';
import { aptUpgradeExcept } from '../../../../lib/resources/packages/apt.ts';
import { runLocalPlay } from '../../../support/local-play.ts';
import { debRepository, rpmRepository } from '../../../support/package-fixtures.ts';
import { type PackageSandbox, packageSandbox } from '../../../support/package-sandbox.ts';
import { converge, localWriter, noPriorChanges, probeOn } from '../../../support/resource-harness.ts';
import { stubRunningService } from './running-service.ts';

// What transactions and `autoremove` take away, with the real apt and dnf in an overlay.

const version = '1.0-1';
const common = [
  { name: 'wall', version },
  { name: 'rpc', version, provides: ['portmap'] },
  { name: 'nfs', version, depends: ['rpc'], program: ':' },
];
const repos = { apt: '', dnf: '' };
let dir: string;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'konverge-removals-'));
  repos.apt = await debRepository(dir, [
    ...common,
    { name: 'rival', version, head: ['Conflicts: wall, sudo'] },
    { name: 'sudo', version },
    { name: 'newrpc', version, provides: ['portmap'], head: ['Conflicts: nfs'] },
  ]);
  repos.dnf = await rpmRepository(dir, [
    ...common,
    { name: 'rival', version, head: ['Obsoletes: wall'] },
    ...['1.0-1', '2.0-1', '3.0-1'].map((each) => ({
      name: 'kern',
      version: each,
      provides: ['installonlypkg(kernel)'],
    })),
  ]);
});
afterAll(() => rm(dir, { recursive: true }));

async function host(manager: keyof typeof repos, ...installed: readonly string[]): Promise<PackageSandbox> {
  const box = await packageSandbox();
  await box.inside(
    manager === 'apt'
      ? sh`
rm -rf /etc/apt/sources.list.d/* /var/lib/apt/lists/* /var/lib/dpkg/triggers/* /etc/sudo.conf
printf 'Package: placeholder\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n' >/var/lib/dpkg/status
echo ${`deb [trusted=yes] file:${repos.apt} ./`} >/etc/apt/sources.list
apt-get update && apt-get -y install ${installed}`
      : sh`
: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d/* /var/cache/dnf /var/lib/dnf && mkdir -p /etc/yum.repos.d /etc/dnf
printf '[main]\ninstallonly_limit=2\nobsoletes=0\n' >/etc/dnf/dnf.conf
printf '[ours]\nname=ours\nbaseurl=file://%s\ngpgcheck=0\n' ${repos.dnf} >/etc/yum.repos.d/ours.repo
dnf -y install ${installed} && sed -i /obsoletes/d /etc/dnf/dnf.conf`,
  );
  return box;
}

const role = (name: string, ...resources: readonly Ensurable[]): Step => tasks(name, ({ ensure }) => ensure(resources));

/** Returns the changes, notes and failures of a run, in order. */
async function run(box: PackageSandbox, steps: readonly Step[], check = false): Promise<readonly string[]> {
  const events = await runLocalPlay(steps, 1, () => box, check);
  return events.flatMap((event) => {
    if (event.type === 'note') return `[${event.id}] ${event.text}`;
    if (event.type === 'host-failed') return `${event.error.code}: ${event.error.message}`;
    return event.type === 'resource' && event.changes.length > 0 ? formatChanges(event.changes) : [];
  });
}

async function expectInBothModes(box: PackageSandbox, steps: readonly Step[], lines: readonly string[]): Promise<void> {
  expect([await run(box, steps, true), await run(box, steps)]).toEqual([lines, lines]);
}

const losesWall = 'Refused: installing rival removes wall, which role base declares [declared-package-removed]';
const alsoRemoves = (action: string, name: string): string =>
  `[package-removed] ${action} also removes ${name}; if that is intended, declare pkgAbsent(['${name}'])`;

describe.each(['apt', 'dnf'] as const)('%s', (manager) => {
  test('a declared package is not removed for a conflict or as a dependent', async () => {
    const box = await host(manager, 'wall', 'nfs');
    const later = tasks('base', async ({ ensure, read }) => {
      await read({ script: sh`:`, parse: () => undefined });
      await ensure(pkg('wall'));
    });
    await expectInBothModes(box, [role('app', pkg('rival')), later], [losesWall]);
    expect(await run(box, [role('base', pkg('nfs'), pkgAbsent('rpc'))])).toEqual([
      'Refused: pkgAbsent rpc removes nfs, which role base declares [declared-package-removed]',
    ]);
    expect(await run(box, [role('base', pkg(['wall', 'nfs']))])).toEqual([]);
  });

  test('a dependent with a running service is removed only if that is named, or if it came as a dependency', async () => {
    const box = await host(manager, 'nfs');
    await stubRunningService(box, manager, 'nfs');
    const outcome = async (...resources) => (await run(box, [role('base', ...resources)], true)).join('\n');
    expect(await outcome(pkgAbsent('rpc'))).toBe(
      'Refused: pkgAbsent rpc also removes nfs, and thereby ends nfs.service [package-removed]',
    );
    expect(await outcome(pkgAbsent(['rpc', 'nfs']))).not.toContain('Refused');
    expect(await outcome(pkgAbsent('rpc', { dependents: 'remove' }))).not.toContain('Refused');

    await box.inside(manager === 'apt' ? sh`apt-mark auto nfs` : sh`dnf -y mark remove nfs`);
    expect(await outcome(pkgAbsent('rpc'))).not.toContain('Refused');
  });

  test('with markManual: false, a dependency stays one', async () => {
    const box = await host(manager, 'nfs');
    expect(await run(box, [role('base', pkg('rpc', { markManual: false }))])).toEqual([]);
    expect(await run(box, [role('base', pkg('rpc'))], true)).toEqual(['mark rpc as manually installed']);
  });

  test('a declared package survives autoremove, and its mark concerns no handler', async () => {
    const box = await host(manager, 'nfs');
    const rpc = pkg('portmap');
    const handler = onChange('restart', { of: [rpc], run: sh`touch /opt/restarted` });
    const steps = [role('base', rpc, absent('/etc/rpc.default'), handler)];
    const state = await probeOn('dash', rpc, box);
    expect(rpc.diff(state, noPriorChanges)).toEqual([{ path: 'mark rpc as manually installed', isDetail: true }]);
    expect(rpc.diff(state, { ...noPriorChanges, unprivilegedUid: '1000' })).toEqual([]);

    await expectInBothModes(box, steps, ['mark rpc as manually installed']);
    await box.inside(manager === 'apt' ? sh`apt-get -y autoremove nfs` : sh`dnf -y remove nfs`);
    expect(await run(box, steps)).toEqual([]);
  });
});

describe('apt', () => {
  const removal = 'install rival, remove wall (conflict) (1.0-1)';

  test('another removal is a note, unless it is declared or accepted', async () => {
    const box = await host('apt', 'wall', 'nfs');
    expect(await run(box, [role('app', acceptNotes(pkg('rival'), 'package-removed'))], true)).toEqual([removal]);
    expect(await run(box, [role('app', pkgAbsent('wall'), pkg('rival'))], true)).toEqual([
      'remove wall (1.0-1)',
      removal,
    ]);
    await expectInBothModes(
      box,
      [role('app', pkg('rival'), pkgAbsent('rpc'))],
      [
        alsoRemoves('installing rival', 'wall'),
        removal,
        alsoRemoves('pkgAbsent rpc', 'nfs'),
        'remove rpc (1.0-1), remove nfs (dependent) (1.0-1)',
      ],
    );
  });

  test('a removal that only the real command detects is refused too', async () => {
    const box = await host('apt', 'wall');
    const file = pkgFile({ from: `${repos.apt}/rival_${version}_all.deb` });
    await box.inside(sh`rm -rf /var/lib/apt/lists/*`);
    for (const rival of [pkg('rival'), file])
      expect(await run(box, [role('base', pkg('wall')), role('app', rival)])).toEqual([losesWall]);

    const accepting = acceptNotes(pkg('rival'), 'declared-package-removed');
    expect(await run(box, [role('base', pkg('wall')), role('app', accepting)])).toEqual([removal]);
  });

  test('a host with AutomaticRemove gets its package, and keeps the declared ones', async () => {
    const box = await host('apt', 'wall');
    await box.inside(sh`echo 'APT::Get::AutomaticRemove true;' >/etc/apt/apt.conf.d/99remove`);
    await expectInBothModes(box, [role('app', pkg('rpc'))], ['install rpc']);
    await expectInBothModes(box, [role('base', pkg('wall')), role('app', pkg('rival'))], [losesWall]);
  });

  test.each([
    ['pkgUpgrade', (box: PackageSandbox) => converge('dash', pkgUpgrade(), box)],
    ['os-patch', (box: PackageSandbox) => aptUpgradeExcept(localWriter('dash', box), [])],
  ])('%s finishes an interrupted installation on a host with AutomaticRemove', async (_, upgrade) => {
    const box = await host('apt', 'wall');
    await box.inside(sh`echo 'APT::Get::AutomaticRemove true;' >/etc/apt/apt.conf.d/99remove
dpkg --unpack ${repos.apt}/nfs_1.0-1_all.deb`);
    await upgrade(box);
    expect(await box.inside(sh`dpkg-query -s nfs rpc | grep -c '^Status: install ok installed'`)).toContain('2');
  });

  test("a mark concerns no handler of a resource that rebuilds the package's probe", async () => {
    const box = await host('apt', 'nfs');
    const rpc = pkg('rpc');
    const wrapped = { ...rpc, probe: { script: rpc.probe.script, parse: (out: Buffer) => rpc.probe.parse(out) } };
    const handler = onChange('restart', { of: [wrapped], run: sh`touch /opt/restarted` });
    await expectInBothModes(box, [role('base', wrapped, handler)], ['mark rpc as manually installed']);
  });

  test('a repository with another codename gets the fix for that', async () => {
    const box = await host('apt', 'nfs');
    const publish = (codename: string) =>
      sh`cd /opt/repo; sed -i /^Codename/d Release; sed -i ${`1i Codename: ${codename}`} Release`;
    await box.inside(sh`cp -R ${repos.apt} /opt/repo; chmod -R a+rX /opt/repo; ${publish('one')}
echo 'deb [trusted=yes] copy:/opt/repo ./' >/etc/apt/sources.list; apt-get update; ${publish('two')}`);
    const error = { details: { fix: expect.stringContaining('--allow-releaseinfo-change') } };
    for (const options of [{ version: '9.0' }, { latest: true }])
      await expect(converge('dash', pkg('wall', options), box)).rejects.toMatchObject(error);
  });

  test('a declared package that is named is protected, and so is a vital one', async () => {
    const box = await host('apt', 'rpc', 'sudo');
    expect(await run(box, [role('base', pkg('rpc:all')), role('app', pkgAbsent('rpc'))])).toEqual([
      'Refused: pkgAbsent rpc removes rpc:all, which role base declares [declared-package-removed]',
    ]);
    expect(await run(box, [role('app', pkg('rival'))])).toEqual([
      'Refused: installing rival removes sudo, which konverge needs to manage the host [vital-package-removed]',
    ]);
  });

  test('a vital package may be replaced if its removal is declared', async () => {
    const box = await host('apt', 'sudo');
    const steps = [role('app', pkg('rival')), role('base', pkgAbsent('sudo'))];
    expect(await run(box, steps)).toEqual(['install rival, remove sudo (conflict) (1.0-1)']);
  });

  test('a conflict with a package that has a running service is only a note', async () => {
    const box = await host('apt', 'nfs');
    await stubRunningService(box, 'apt', 'nfs');
    expect(await run(box, [role('app', pkg('newrpc'))])).toEqual([
      alsoRemoves('installing newrpc', 'nfs'),
      'install newrpc, remove nfs (conflict) (1.0-1)',
    ]);
  });

  test('a provider of a declared package is removed if another one stays', async () => {
    const box = await host('apt', 'rpc', 'newrpc');
    expect(await run(box, [role('base', pkg('portmap')), role('app', pkgAbsent('rpc'))])).toEqual([
      'remove rpc (1.0-1)',
    ]);
  });

  test('a branch that the role does not take declares nothing, and a fallback may replace a package', async () => {
    const box = await host('apt', 'wall');
    const branch = tasks('base', async ({ ensure, read }) => {
      if ((await read(fileContent('/etc/apt/sources.list'))) === undefined) await ensure(pkg('wall'));
    });
    expect(await run(box, [role('app', pkg('rival')), branch], true)).toEqual([
      alsoRemoves('installing rival', 'wall'),
      removal,
    ]);
    const fallback = tasks('app', ({ ensure }) =>
      ensure(pkg('wall'), pkg('missing')).catch(() => ensure(pkg('rival'))),
    );
    expect(await run(box, [fallback])).toEqual([alsoRemoves('installing rival', 'wall'), removal]);
  });
});

test('dnf: an upgrade names an obsoleted package, but not the oldest kernel', async () => {
  const box = await host('dnf', 'wall', 'kern-1.0', 'kern-2.0');
  expect(await run(box, [role('base', pkg('kern'), pkgUpgrade())], true)).toEqual([
    alsoRemoves('the upgrade', 'wall'),
    expect.stringContaining('kern'),
  ]);
});
