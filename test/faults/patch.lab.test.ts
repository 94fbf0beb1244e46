/* evidence
needs: production cluster
covers:
  [kube/control-plane, kube/drain, kube/endpoint, lib/resources/packages, lib/resources/system/reboot.ts,
   playbooks/patch.ts, roles/os-patch]
proves:
  Operating system updates with reboots: cluster with stubs
*/

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { kubectlIn, nodeStates, useShape } from '../e2e/cluster.ts';
import { changed, env, listBoots, playbook, playbookArgs, type SiteRun, ssh } from '../e2e/site.ts';
import { runStatus } from '../e2e/status.ts';
import { type ContainerName, groups } from '../lab/layout.ts';
import { hostsOf, type Shape, shapeSchema } from '../lab/shape.ts';
import { startObservers, stopObservers } from './patch-observers.ts';
import { installOldPackage, packageName, removePackage } from './patch-package.ts';
import { productionCluster } from './production-cluster.ts';

/** `konverge patch` with a real package update that asks for a reboot, on a cluster that is in use. */

/** The inventory of a running cluster to use instead: of the five hosts, or of those in LAB_SHAPE. */
const inventoryFile = process.env['KONVERGE_LAB_INVENTORY'] || undefined;
const givenShape = (): Shape => shapeSchema.parse(JSON.parse(process.env['LAB_SHAPE'] ?? JSON.stringify(groups)));

let cluster: Shape;
let hosts: readonly ContainerName[];

beforeAll(() => {
  cluster = inventoryFile === undefined ? productionCluster() : givenShape();
  hosts = hostsOf(cluster);
  for (const name of hosts) installOldPackage(name);
});
afterAll(() => hosts.forEach(removePackage));

const inventoryArgs = (): readonly string[] =>
  inventoryFile === undefined ? useShape(cluster) : ['--inventory', inventoryFile];

function run(name: string, ...args: readonly string[]): SiteRun {
  const result = playbook(`playbooks/${name}.ts`, ...inventoryArgs(), ...args);
  expect(result).toMatchObject({ failures: [], code: 0 });
  return result;
}

const versionOn = (name: ContainerName): string =>
  ssh(name, `dpkg-query -W -f '\${Version} \${Status}' ${packageName}`);

const listCordoned = (): string =>
  kubectlIn(cluster, ['get', 'nodes', '-o', 'jsonpath={.items[?(@.spec.unschedulable)].metadata.name}']);

/** Runs the playbook, and kills it at the first event that contains all these texts. Resolves to its exit code or signal. */
async function patchUntil(...texts: readonly string[]): Promise<unknown> {
  const args = playbookArgs('playbooks/patch.ts', inventoryArgs());
  const child = spawn(process.execPath, args, { env: env(), stdio: ['ignore', 'pipe', 'inherit'] });
  createInterface({ input: child.stdout }).on('line', (line) => {
    if (/"type":"(host-failed|note)"|"status":"changed"/.test(line)) process.stdout.write(`${line.slice(0, 900)}\n`);
    if (texts.length > 0 && texts.every((text) => line.includes(text))) child.kill('SIGKILL');
  });
  const [code, signal] = await once(child, 'close');
  return signal ?? code;
}

it('--check lists the update and the reboot, and changes nothing', () => {
  const plan = run('patch', '--check');
  for (const name of hosts) {
    const changes = plan.resources.filter(({ host }) => host === name).flatMap((resource) => resource.changes);
    expect(changes).toContainEqual({ path: packageName, from: '1', to: '2' });
    expect(changed(plan)).toContain(`${name} os-patch reboot when required`);
    expect(versionOn(name)).toBe('1 install ok installed');
  }
  expect(listCordoned()).toBe('');
});

it('is killed three times and finishes, without a failed request or a violated budget', async () => {
  const { controlPlane, workers = [] } = cluster;
  const [[first, second, cordoned], [worker]] = [controlPlane, workers];
  if (!first || !second || !cordoned || !worker)
    throw new Error('the test needs three control-plane nodes and a worker');
  const on = (name: string): string => `"host":"${name}"`;
  // An operator's cordon must stay.
  kubectlIn(cluster, ['cordon', cordoned]);
  onTestFinished(() => void kubectlIn(cluster, ['uncordon', cordoned]));
  startObservers(cluster);
  const bootsBefore = hosts.map(listBoots);
  const startedAt = performance.now();

  // While dpkg configures the package, which then finishes without konverge.
  expect(await patchUntil(on(first), '"type":"output"', `Setting up ${packageName}`)).toBe('SIGKILL');
  await expect.poll(() => versionOn(first), { timeout: 60_000, interval: 1000 }).toBe('2 install ok installed');
  // With the API server and the kubelet stopped, just before the reboot.
  expect(await patchUntil(on(second), '"id":"stop the API server"')).toBe('SIGKILL');
  // The reboot may have been requested already.
  await sleep(3000);
  const isUp = (): string => ssh(second, 'systemctl is-system-running; :');
  await expect.poll(isUp, { timeout: 180_000, interval: 2000 }).toMatch(/running|degraded/);
  // After a reboot, with the Node still cordoned.
  expect(await patchUntil(on(worker), '"id":"start the kubelet"')).toBe('SIGKILL');
  const unfinished = expect.stringContaining(`${worker}: patch was started but has not finished`);
  expect(runStatus(...inventoryArgs()).findings).toContainEqual(unfinished);
  expect(await patchUntil()).toBe(0);

  process.stdout.write(`patched in ${((performance.now() - startedAt) / 1000).toFixed(0)} s\n`);
  const { failed, requests, fewestPods } = stopObservers(cluster);
  expect(failed).toEqual([]);
  expect(requests).toBeGreaterThan(100);
  expect(fewestPods).toBe(2);
  const boots = hosts.map((name, i) => listBoots(name).slice(bootsBefore[i]?.length));
  expect(boots.map(({ length }) => length)).toEqual(hosts.map(() => 1));
  expect(boots.flat()).toEqual(boots.flat().toSorted());
  expect(listCordoned()).toBe(cordoned);
  for (const name of hosts) {
    expect(versionOn(name)).toBe('2 install ok installed');
    expect(ssh(name, `cat /etc/${packageName}.conf; dpkg --audit; apt-mark showhold | grep -c ^kube`)).toBe(
      'edited\n3',
    );
  }
});

it('leaves a healthy cluster, on which patch and site change nothing', () => {
  expect(nodeStates(cluster)).toEqual(hosts.toSorted().map((name) => `${name} Ready`));
  expect(runStatus(...inventoryArgs()).findings.filter((finding) => finding.startsWith('error'))).toEqual([]);
  expect(changed(run('patch'))).toEqual([]);
  expect(changed(run('site'))).toEqual([]);
});
