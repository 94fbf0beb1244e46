import { assert, expect, test } from 'vitest';
import { leftoversStep } from '../../../../cluster/features/leftovers/index.ts';
import { leftoverKinds } from '../../../../cluster/features/leftovers/kinds.ts';
import { hostSet, sh } from '../../../../lib/index.ts';
import { loadFixture } from '../../../support/inventory.ts';
import { runOn } from '../../../support/resource-harness.ts';
import { runRole } from '../../../support/role-machine.ts';
import { sandbox } from '../../../support/sandbox.ts';

const url = 'https://mirror.test';
const mirror = {
  kubernetesPackages: url,
  releases: url,
  calicoManifests: url,
  imageRepository: 'mirror.test',
  calicoImages: 'mirror.test',
};
const header = '# Written by konverge\n';

interface Case {
  readonly set: object;
  readonly reverted?: object;
  /** A file that exists as long as the leftover does, and its content. */
  readonly file: readonly [string, string];
  readonly note: string;
}

const cases: Record<string, Case> = {
  'extra-package': {
    set: { packages: { extra: ['htop', 'curl'] } },
    file: ['/etc/dpkg-query.out', 'Status: install ok installed\n'],
    note: 'htop was removed from',
  },
  program: {
    set: {},
    reverted: { nerdctl: { enabled: false } },
    file: ['/usr/local/bin/nerdctl', ''],
    note: 'nerdctl.enabled',
  },
  'cni-plugin': {
    set: { cniPlugins: { plugins: ['loopback', 'vlan'] } },
    reverted: { cniPlugins: { plugins: ['loopback'] } },
    file: ['/opt/cni/bin/vlan', ''],
    note: 'vlan was removed from',
  },
  'time-sources': {
    set: { chrony: { servers: ['time.test'] } },
    file: ['/etc/chrony.conf', `${header}server time.test iburst\n`],
    note: 'no time source',
  },
  'package-mirror': {
    set: { mirror: { ...mirror, packageMirror: { debian: url } } },
    file: ['/etc/apt/sources.list', header],
    note: 'package mirror',
  },
  firewall: {
    set: { firewall: 'rules' },
    reverted: { firewall: 'unmanaged' },
    file: ['/etc/firewalld/services/konverge.xml', ''],
    note: 'firewalld keeps',
  },
  'network-manager': {
    set: {},
    reverted: { networkManager: 'leave' },
    file: ['/etc/NetworkManager/conf.d/90-konverge.conf', ''],
    note: 'still applies',
  },
  backups: {
    set: {},
    reverted: { backup: { schedule: 'never' } },
    file: ['/var/lib/konverge/backups/a.tgz', ''],
    note: 'takes no scheduled backups',
  },
  'audit-log': {
    set: { security: { audit: { directory: '/opt/audit' } } },
    file: ['/opt/audit/audit.log', ''],
    note: '/opt/audit',
  },
};

test.each(Object.keys(leftoverKinds))('%s: each run after the revert has a note, until it is gone', async (type) => {
  const { set, reverted = {}, file, note } = cases[type] ?? assert.fail('add a case');
  const box = await sandbox({ layers: ['/usr/local', '/opt'] });
  for (const name of ['dpkg-query', 'systemctl']) await box.stub(name, `cat /etc/${name}.out; :`);
  await box.put('/var/lib/konverge/archives/nerdctl', '');
  await box.put(...file);
  async function run(vars: object) {
    const { hosts } = await loadFixture({
      files: { 'all.yaml': JSON.stringify({ versions: { kubernetes: '1.34.3' }, ...vars }) },
    });
    return runRole(box, leftoversStep(hostSet(hosts)), false, hosts[0]);
  }
  expect(await run(set)).toEqual({ changed: [], notes: [] });
  for (const _ of [1, 2]) expect(await run(reverted)).toEqual({ changed: [], notes: [expect.stringContaining(note)] });
  await runOn('dash', sh`rm ${file[0]}`, box.environment);
  expect((await run(reverted)).notes).toEqual([]);
});

test('a chrony.conf with only the public pool gets no note', async () => {
  const box = await sandbox({ layers: ['/usr/local', '/opt'], folders: ['/sys/module'] });
  await box.put('/etc/chrony.conf', `${header}pool pool.ntp.org iburst maxsources 4\nmakestep 1.0 3\n`);
  const { hosts } = await loadFixture({ files: { 'all.yaml': "versions: { kubernetes: '1.34.3' }" } });
  expect(await runRole(box, leftoversStep(hostSet(hosts)), false, hosts[0])).toEqual({ changed: [], notes: [] });
});
