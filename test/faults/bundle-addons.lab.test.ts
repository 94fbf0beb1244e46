/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/addons, cluster/features/network, commands/bundle, commands/lock, kube/addons, kube/helm,
   kube/manifests, playbooks/bundle.ts, playbooks/lock.ts, playbooks/mirror.ts, roles/bundle-verify, roles/mirror,
   test/faults/stub-charts]
proves:
  Air-gapped installation of charts and add-ons: cluster with stubs
*/

import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { knownChecksum } from '../../kube/releases/index.ts';
import { readLockFile } from '../../lib/inventory/lock-file.ts';
import { freePort, startRegistry, waitForUrl } from '../commands/bundle/registry.ts';
import { sha256 } from '../commands/lock/project.ts';
import { changed, lab, playbook, site, ssh } from '../e2e/site.ts';
import { hostEntry } from '../lab/host-entry.ts';
import { bundle, containerHosts, mirror, network } from '../lab/layout.ts';
import { overridesWithHelm } from '../lab/overrides.ts';
import { publishedMirror } from '../lab/variants/upstream.ts';
import { installClusterPrograms } from '../support/api-server.ts';
import { installIn } from '../support/install-package.ts';
import { setUpstreamReachable, trustLabRegistry } from './air-gap.ts';

// A cluster with a chart as its network plugin and two add-ons, built from a bundle with no route out. The charts are stubs,
// and the lab's mirror and two local servers act as upstream. It needs no running cluster, and resets its two hosts.

const controlPlane = 'xn02';
const hosts = [controlPlane, bundle.host] as const;
const addresses = hosts.map((name) => containerHosts[name].address);
const project = mkdtempSync(join(tmpdir(), 'konverge-bundle-'));
const [folder, www] = [join(project, 'bundle'), join(project, 'www')];
const inventory = ['--inventory', join(project, 'hosts.ts')];
const labRegistry = publishedMirror.imageRepository;
const succeeded = { code: 0, failures: [] };
const kubectl = 'kubectl --kubeconfig /etc/kubernetes/admin.conf';

const echoManifest = `apiVersion: apps/v1
kind: DaemonSet
metadata: { name: echo, namespace: default }
spec:
  selector: { matchLabels: { app: echo } }
  template:
    metadata: { labels: { app: echo } }
    spec:
      tolerations: [{ operator: Exists }]
      containers: [{ name: echo, image: 'busybox:stable', command: [/bin/httpd, -f] }]
`;

function writeProject(): void {
  const busybox = execFileSync('skopeo', [
    'inspect',
    '--raw',
    '--tls-verify=false',
    `docker://${labRegistry}/busybox:stable`,
  ]);
  const vars = {
    ...overridesWithHelm,
    mirror: `http://${containerHosts[bundle.host].address}:${bundle.port}`,
    // The lab's builds differ from the catalogue's. `lock` pins the versions that the catalogue lacks.
    checksums: Object.fromEntries(Object.entries(overridesWithHelm.checksums).filter(([key]) => knownChecksum(key))),
    containerd: { restrictOomScoreAdj: true },
    network: {
      plugin: 'chart',
      chart: {
        repository: 'https://charts.stub.test',
        chart: 'stub-network',
        version: '1.0.0',
        namespace: 'kube-system',
        values: { registry: 'quay.io/calico' },
      },
    },
    addons: {
      web: {
        chart: 'oci://charts.stub.test/stub-web',
        version: '1.0.0',
        plainHttp: true,
        values: { initImage: `init.stub.test/busybox:stable@sha256:${sha256(busybox)}` },
      },
      echo: { manifest: 'https://charts.stub.test/echo.yaml' },
    },
    bundle: { images: ['operator.stub.test/busybox:stable'] },
  };
  const entries = Object.fromEntries(hosts.map((name) => [name, { ...hostEntry(name), vars: {} }]));
  installIn(project);
  mkdirSync(join(project, 'group_vars'));
  writeFileSync(join(project, 'group_vars/all.yaml'), JSON.stringify(vars, undefined, 2));
  writeFileSync(
    join(project, 'hosts.ts'),
    `import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from 'konverge/cluster';
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  hosts: ${JSON.stringify(entries)},
  groups: ${JSON.stringify({ controlPlane: [controlPlane], workers: [bundle.host] })},
});
`,
  );
}

/** Publishes the charts and the manifest until the test ends. Returns the arguments that select them as the mirror. */
async function startUpstream(): Promise<readonly string[]> {
  const program = join((await installClusterPrograms()).helm, '3.19.0/helm');
  const helm = (...args: readonly string[]) => execFileSync(program, args, { env: { HOME: project }, stdio: 'pipe' });
  const [registry, server] = [await startRegistry(), `127.0.0.1:${await freePort()}`];
  for (const name of ['network', 'web']) helm('package', join(import.meta.dirname, 'stub-charts', name), '-d', www);
  helm('repo', 'index', www);
  helm('push', join(www, 'stub-web-1.0.0.tgz'), `oci://${registry.address}`, '--plain-http');
  writeFileSync(join(www, 'echo.yaml'), echoManifest);
  const httpd = spawn('busybox', ['httpd', '-f', '-p', server, '-h', www], { stdio: 'ignore' });
  onTestFinished(() => void httpd.kill());
  await waitForUrl(`http://${server}/index.yaml`);
  const registries = [
    'quay.io',
    'docker.io/library',
    'hooks.stub.test',
    'init.stub.test',
    'operator.stub.test',
    'web.stub.test:8443',
  ];
  const rewrite = {
    'https://get.helm.sh': `http://127.0.0.1:${mirror.publishedPort}/helm`,
    'https://charts.stub.test': `http://${server}`,
    'oci://charts.stub.test': `oci://${registry.address}`,
    ...Object.fromEntries(registries.map((name) => [`oci://${name}`, `oci://${labRegistry}`])),
  };
  writeFileSync(join(project, 'upstream.yaml'), JSON.stringify({ mirror: { ...publishedMirror, rewrite } }));
  return ['-e', `@${join(project, 'upstream.yaml')}`];
}

/** Runs a command of the controller. A proxy that does not exist keeps it from falling back to the real upstream. */
function konverge(name: string, ...args: readonly string[]) {
  const env = {
    ...process.env,
    HOME: project,
    NO_COLOR: '1',
    https_proxy: 'http://127.0.0.1:1',
    no_proxy: '127.0.0.1',
  };
  const command = ['--import', 'tsx', `playbooks/${name}.ts`, ...args, ...inventory];
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { encoding: 'utf8', env });
  return { status, output: stdout + stderr };
}

beforeAll(() => {
  trustLabRegistry(project);
  writeProject();
});

afterAll(() => rmSync(project, { recursive: true }));

it('lock pins the sources, and bundle downloads them', async () => {
  const upstream = await startUpstream();
  const bundleArgs = [folder, '--for', 'debian12/amd64', ...upstream];
  expect(konverge('bundle', ...bundleArgs)).toEqual({
    status: 3,
    output: expect.stringContaining('npx konverge lock'),
  });
  expect(konverge('lock', ...upstream)).toEqual({ status: 0, output: expect.any(String) });
  const pinOf = (name: string, file: string) =>
    expect.objectContaining({ name, sha256: sha256(readFileSync(join(www, file))) });
  expect(readLockFile(join(project, 'konverge.lock'))).toEqual(
    expect.arrayContaining([
      pinOf('https://charts.stub.test/stub-network@1.0.0', 'stub-network-1.0.0.tgz'),
      pinOf('oci://charts.stub.test/stub-web@1.0.0', 'stub-web-1.0.0.tgz'),
      pinOf('https://charts.stub.test/echo.yaml', 'echo.yaml'),
    ]),
  );
  expect(konverge('bundle', ...bundleArgs)).toEqual({ status: 0, output: expect.stringContaining('is complete') });
});

it('mirror and site build the cluster without upstream, and a second run changes nothing', async () => {
  vi.stubEnv('KONVERGE_LAB_BUNDLE', folder);
  lab('reset', ...hosts);
  vi.unstubAllEnvs();
  await setUpstreamReachable(false, addresses);
  onTestFinished(async () => {
    await setUpstreamReachable(true, addresses);
    lab('reset', ...hosts);
  });
  const probe = `timeout 3 bash -c ': </dev/tcp/${network.mirror}/${mirror.port}' 2>/dev/null && echo yes || echo no`;
  expect(hosts.map((name) => ssh(name, probe))).toEqual(['no', 'no']);

  const plan = join(project, 'mirror.json');
  expect(playbook('playbooks/mirror.ts', ...inventory, '--check', '--out', plan)).toMatchObject(succeeded);
  expect(playbook('playbooks/mirror.ts', ...inventory, '--plan', plan)).toMatchObject(succeeded);
  expect(site(...inventory)).toMatchObject(succeeded);
  expect(ssh(controlPlane, `${kubectl} get nodes --no-headers`).match(/ Ready /g)).toHaveLength(hosts.length);
  const releases = ssh(controlPlane, 'helm --kubeconfig /etc/kubernetes/admin.conf list -A --deployed');
  expect(releases.match(/stub-\w+-1\.0\.0/g)?.toSorted()).toEqual(['stub-network-1.0.0', 'stub-web-1.0.0']);
  const ready = `${kubectl} get pods -A -l 'app in (web,echo)' -o 'jsonpath={..containerStatuses[*].ready}'`;
  expect(ssh(controlPlane, ready)).toBe('true true true');
  ssh(controlPlane, 'crictl pull operator.stub.test/busybox:stable');

  const again = site(...inventory);
  expect(again).toMatchObject(succeeded);
  expect(changed(again)).toEqual([]);
});
