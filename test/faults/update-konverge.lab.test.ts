/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [commands/bundle, compat, kube/backup, playbooks/mirror.ts, playbooks/restore.ts, playbooks/site.ts, roles]
proves:
  Update from an earlier release of konverge: cluster with stubs
*/

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { changed, lab, playbook, ssh } from '../e2e/site.ts';
import { inventory } from '../lab/hosts.ts';
import { bundle, cacheDir, hostNames, hosts, mirror } from '../lab/layout.ts';
import { installMissing } from '../lab/machine.ts';
import { overrides } from '../lab/overrides.ts';
import { publishedMirror } from '../lab/variants/upstream.ts';
import { setUpstreamReachable, trustLabRegistry } from './air-gap.ts';

// An earlier release builds a cluster, a backup and a bundle. Then the project is updated to this checkout.

const release = 'c4248c2';
const current = resolve(import.meta.dirname, '../..');
const home = mkdtempSync(join(tmpdir(), 'konverge-update-'));
const [previous, project, bundleDir] = [join(home, release), join(home, 'project'), join(home, 'bundle')];
const succeeded = { code: 0, failures: [] };

/** The changes that docs/compatibility.md announces for the first `site` after an update. */
const announced = [
  /^mn0\d control-plane-config /,
  /^\w+ sysctl (sysctls|kernelModule) /,
  /^mn0\d haproxy (file \/etc\/haproxy\/haproxy\.cfg|service haproxy\.service)$/,
  /^mn0\d backup-schedule file \/usr\/local\/sbin\/konverge-backup$/,
];

const labVars = parse(readFileSync(join(current, 'test/lab/group_vars/all.yaml'), 'utf8'));
const vars = {
  ...labVars,
  ...overrides,
  // The earlier release does not derive these.
  kernelModules: ['overlay', 'br_netfilter', 'nf_conntrack'],
  sysctl: {
    ...labVars.sysctl,
    'net.ipv4.ip_forward': 1,
    'net.bridge.bridge-nf-call-iptables': 1,
    'net.bridge.bridge-nf-call-ip6tables': 1,
  },
  backup: { schedule: '01:30' },
};

const writeVars = (changes: object = {}) =>
  writeFileSync(join(project, 'group_vars/all.yaml'), stringify({ ...vars, ...changes }, { version: '1.1' }));

let installed = '';

function install(checkout: string): void {
  installed = checkout;
  rmSync(join(project, 'node_modules/konverge'), { force: true });
  symlinkSync(checkout, join(project, 'node_modules/konverge'));
}

const inProject = ['--inventory', join(project, 'hosts.ts')];
const konverge = (name: string, ...args: string[]) =>
  playbook(join(installed, `playbooks/${name}.ts`), ...inProject, ...args);
const kubectl = (args: string) => ssh('mn01', `kubectl --kubeconfig /etc/kubernetes/admin.conf ${args}`);

beforeAll(async () => {
  await installMissing(['skopeo']);
  trustLabRegistry(home);
  for (const dir of [previous, join(project, 'node_modules'), join(project, 'group_vars')]) {
    mkdirSync(dir, { recursive: true });
  }
  execFileSync('sh', ['-c', 'git archive "$1" | tar -x -C "$2"', 'sh', release, previous], { cwd: current });
  execFileSync('npm', ['ci', '--silent', '--prefer-offline', '--no-audit', '--no-fund'], { cwd: previous });
  const entries = Object.entries(inventory.hosts).map(([name, host]) => [
    name,
    { address: host.address, ssh: host.ssh },
  ]);
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }\n');
  writeFileSync(
    join(project, 'hosts.ts'),
    `import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from 'konverge/cluster';
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  hosts: ${JSON.stringify(Object.fromEntries(entries))},
  groups: ${JSON.stringify(inventory.groups)},
});`,
  );
  lab('reset', ...hostNames);
});

afterAll(async () => {
  await setUpstreamReachable(true);
  rmSync(home, { recursive: true });
});

test(`${release} makes a bundle, a cluster and a backup`, () => {
  install(previous);
  writeVars({ mirror: publishedMirror });
  const args = ['--import', 'tsx', 'playbooks/bundle.ts', bundleDir, '--for', 'debian12/amd64', ...inProject];
  const env = { ...process.env, HOME: home, KONVERGE_LAB_CACHE: cacheDir };
  expect(spawnSync(process.execPath, args, { cwd: previous, env, encoding: 'utf8' })).toMatchObject({ status: 0 });
  writeVars();
  expect(konverge('site')).toMatchObject(succeeded);
  kubectl('create configmap before-backup');
  expect(konverge('backup')).toMatchObject(succeeded);
  kubectl('create configmap after-backup');
});

test('after the update, site lists and makes only the announced changes', () => {
  install(current);
  const check = konverge('site', '--check');
  process.stdout.write(`${changed(check).join('\n')}\n`);
  expect(check).toMatchObject(succeeded);
  expect(changed(check).filter((line) => !announced.some((pattern) => pattern.test(line)))).toEqual([]);
  const run = konverge('site');
  expect(run).toMatchObject(succeeded);
  expect(changed(run)).toEqual(changed(check));
  expect(changed(konverge('site'))).toEqual([]);
});

test(`the backup of ${release} is restored`, () => {
  const [file = ''] = readdirSync(join(project, 'backups')).filter((name) => name.endsWith('.tgz'));
  const run = konverge('restore', '--from', join(project, 'backups', file), '--yes', 'lab');
  expect(run).toMatchObject(succeeded);
  expect(kubectl('get configmap before-backup after-backup --ignore-not-found -o name')).toBe(
    'configmap/before-backup',
  );
});

test(`bare hosts become a cluster from the bundle of ${release}`, async () => {
  vi.stubEnv('KONVERGE_LAB_BUNDLE', bundleDir);
  lab('reset', ...hostNames);
  vi.unstubAllEnvs();
  await setUpstreamReachable(false);
  expect(() => ssh('wn01', `timeout 3 bash -c ': </dev/tcp/mirror/${mirror.port}'`)).toThrow('exit 1');
  writeVars({ mirror: `http://${hosts[bundle.host].address}:${bundle.port}` });
  expect(konverge('mirror')).toMatchObject(succeeded);
  expect(konverge('site')).toMatchObject(succeeded);
  expect(kubectl('get nodes --no-headers').match(/ Ready /g)).toHaveLength(hostNames.length);
});
