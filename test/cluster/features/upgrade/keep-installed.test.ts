import { expect, test } from 'vitest';
import { keepInstalled } from '../../../../cluster/features/upgrade/keep-installed.ts';
import type { ClusterVars } from '../../../../entries/cluster.ts';
import { fakeHosts } from '../../../../entries/testing.ts';
import { knownChecksum } from '../../../../kube/releases/index.ts';
import { assumedFacts, runOffline } from '../../../../lib/engine/offline.ts';
import { defineRole, type HostView, z } from '../../../../lib/index.ts';
import { createCluster } from '../../../../lib/inventory/cluster.ts';
import { renew } from '../../../../playbooks/renew.ts';
import { site } from '../../../../playbooks/site.ts';
import { upgrade } from '../../../../playbooks/upgrade.ts';
import { baseVars, loadFixture } from '../../../support/inventory.ts';

const load = (versions = '', more = '') =>
  loadFixture({
    files: {
      'all.yaml': `${baseVars.replace(/^versions:\n(?: .*\n)+/m, '')}versions: { kubernetes: "1.34.3", ${versions} }\n${more}`,
    },
  });

function checksum(key: string): string {
  const sums = knownChecksum(key);
  const sha256 = typeof sums === 'string' ? sums : sums?.amd64;
  if (sha256 === undefined) throw new Error(`the catalogue lacks ${key}`);
  return sha256;
}

/** Runs a stub of the role on mn01, and returns the notes. The stub notes the version that it was given. */
async function run(
  role: string,
  key: keyof ClusterVars['versions'],
  installed: Record<string, string>,
  ...vars: string[]
) {
  const stub = defineRole({
    name: role,
    vars: z.object({ version: z.string().optional() }),
    run: async ({ note }, { version }) => note(`version ${version}`),
  });
  const step = keepInstalled(stub.for((host: HostView<ClusterVars>) => ({ version: host.vars.versions[key] })));
  const hosts = fakeHosts({ hosts: (await load(...vars)).hosts, answer: (host) => installed[host] ?? '' });
  const { notes } = await hosts.run(
    step.tagged('x').when(() => true),
    'mn01',
  );
  return notes.join('\n');
}

test.each([
  ['runc', 'runc', 'runc', '1.1.12'],
  ['containerd', 'containerd', 'containerd', '1.6.33'],
  ['crictl', 'crictl', 'crictl', '1.29.0'],
  ['nerdctl', 'nerdctl', 'nerdctl', '1.4.0'],
  ['buildkit', 'buildkit', 'buildkit', '0.12.5'],
  ['cni-plugins', 'cniPlugins', 'cni-plugins', '1.4.0'],
  ['etcd', 'etcd', 'etcd', '3.5.12'],
  ['etcd-client', 'etcd', 'etcd', '3.5.12'],
  ['calico', 'calico', 'calico-typha', '3.28.0'],
  ['calico', 'calico', 'calico', '3.28.0'],
] as const)('%s keeps the installed release of %s (%s), with a note', async (role, key, release, version) => {
  const notes = await run(role, key, { mn01: `${checksum(`${release}-${version}`)}  -\n` });
  expect(notes).toContain(`keeping ${role} ${version}`);
  expect(notes).toContain('npx konverge upgrade');
  expect(notes).toContain(`version ${version}`);
});

test.each([
  ['nothing is installed', ''],
  ['the default is installed', checksum('runc-1.4.5')],
  ['the installed file is no known release', 'f'.repeat(64)],
  ['the installed file is a release of another component', checksum('containerd-1.6.33')],
])('the default is used without a note if %s', async (_, installed) => {
  expect(await run('runc', 'runc', { mn01: installed, mn02: checksum('runc-1.1.12') })).toMatch(
    /^[^\n]*version 1\.4\.5$/,
  );
});

test('a version that is set replaces the installed one, even if it equals the default', async () => {
  const notes = await run('runc', 'runc', { mn01: checksum('runc-1.1.12') }, 'runc: "1.4.5"');
  expect(notes).toMatch(/^[^\n]*version 1\.4\.5$/);
});

test('a release from the var checksums is kept', async () => {
  const sha256 = 'e'.repeat(64);
  const notes = await run('runc', 'runc', { mn01: sha256 }, '', `checksums: { runc-1.1.5: { amd64: ${sha256} } }\n`);
  expect(notes).toContain('version 1.1.5');
});

test('a new control-plane node gets the Calico manifest that the others have', async () => {
  expect(await run('calico', 'calico', { mn03: checksum('calico-typha-3.28.0') })).toContain('version 3.28.0');
});

test.each([
  [
    site,
    ['etcd', 'etcd-client', 'runc', 'containerd', 'crictl', 'nerdctl', 'buildkit', 'cni-plugins', 'calico', 'helm'],
  ],
  [renew, ['etcd', 'etcd-client']],
  [upgrade, []],
])('$0.name keeps the releases of $1', async (playbook, roles) => {
  const loaded = await load();
  const hosts = loaded.hosts.map((host) => ({ ...host, groups: [...host.groups, 'etcd'] }));
  const steps = playbook.build(createCluster(loaded, ['etcd'])).flatMap((play) => play.steps);
  const keeping = steps
    .filter(({ role }) => role !== 'network-manifest')
    .filter((step) => hosts.slice(0, 1).some((host) => 'keepInstalled' in Object(step.prepare(host, hosts).vars)));
  expect([...new Set(keeping.map(({ role }) => role))]).toEqual(roles);
});

test('offline validation and bundles still reach the resources of the default release', async () => {
  const loaded = await load();
  const steps = site.build(createCluster(loaded, ['etcd'])).flatMap((play) => play.steps);
  for (const host of loaded.hosts.slice(0, 1)) {
    for (const [role, release] of [
      ['containerd', 'containerd-2.0.15'],
      ['calico', 'calico-typha-3.31.7'],
    ] as const) {
      const [step] = steps.filter((candidate) => candidate.role === role);
      const prepared = step?.prepare(host, loaded.hosts);
      const result =
        prepared && (await runOffline(assumedFacts('debian', host), prepared, step?.dir, host, loaded.hosts));
      expect(result?.resources.flatMap(({ needs }) => needs?.files ?? [])).toMatchObject([
        { sha256: checksum(release) },
      ]);
    }
  }
});
