/* evidence
needs: production cluster
covers:
  [cluster/features/upgrade, kube/control-plane, kube/drain, kube/endpoint, kube/upgrade, playbooks/upgrade.ts,
   roles/kubeadm-package, roles/kubeadm-upgrade, roles/kubelet-upgrade, roles/node-drained, roles/upgrade-preflight]
proves:
  Upgrade of a patch version, interrupted: cluster with stubs
*/

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { beforeAll, expect, it } from 'vitest';
import { expectConverged, expectVersion, healthyMembers, run, useShape } from '../e2e/cluster.ts';
import { changed, env, lab, playbookArgs, ssh } from '../e2e/site.ts';
import { type ContainerName, groups, kubernetes } from '../lab/layout.ts';
import { withApiClient } from './api-client.ts';
import { keepVars, productionClusterToUpgrade, productionShape } from './production-cluster.ts';

/** Interrupts a patch upgrade of five hosts while the static pods of a node restart. */

const target = { versions: { kubernetes: kubernetes.default } };
const [first, second] = groups.controlPlane;

/** Starts the upgrade, and kills konverge once the manifest of the pod on this host has the new version. */
async function killUpgradeAt(host: ContainerName, pod: string): Promise<void> {
  const args = playbookArgs('playbooks/upgrade.ts', useShape(productionShape(target)));
  const child = spawn(process.execPath, args, { env: env(), stdio: ['ignore', 'pipe', 'inherit'] });
  const closed = once(child, 'close');
  let output = '';
  child.stdout.on('data', (chunk) => {
    output += chunk;
  });
  const isReplaced = `grep -q ':v${kubernetes.default}$' /etc/kubernetes/manifests/${pod}.yaml`;
  const waitBriefly = `for i in 1 2 3 4 5 6 7 8; do ${isReplaced} && exec echo yes; sleep 0.25; done`;
  const hasStopped = (): boolean => child.exitCode !== null || ssh(host, waitBriefly) === 'yes';
  await expect.poll(hasStopped, { timeout: 600_000, interval: 100 }).toBe(true);
  child.kill('SIGKILL');
  await closed;
  expect(output.split('\n').filter((line) => line.includes('"host-failed"'))).toEqual([]);
  expect(child.signalCode).toBe('SIGKILL');
}

beforeAll(() => void productionClusterToUpgrade());

it('finishes after a power loss on one node and a kill on the next', async () => {
  const { longestGap } = await withApiClient({ on: 'wn01', timeout: 2 }, 'interrupted patch upgrade', async () => {
    // The API server is the first to stop, so this node comes back with components of both versions.
    await killUpgradeAt(first, 'kube-apiserver');
    lab('cut', first);
    lab('start', first);
    expect(ssh(first, 'ls /etc/kubernetes')).toContain('kube-apiserver.yaml.before');
    // The restart goes on without konverge, while the next run begins.
    await killUpgradeAt(second, 'kube-scheduler');
    run(productionShape(target), 'upgrade');
  });
  const shape = keepVars(target);
  expect(longestGap).toBeLessThan(10);
  expectVersion(shape, kubernetes.default);
  expect(healthyMembers(shape)).toEqual(groups.controlPlane);
});

it('leaves no temporary manifest, and upgrade and site then change nothing', () => {
  const listLeftovers = 'cd /etc/kubernetes; ls | grep "\\.yaml\\."; grep -l generateName manifests/*; :';
  expect(groups.controlPlane.map((name) => ssh(name, listLeftovers))).toEqual(['', '', '']);
  expect(changed(run(productionShape(), 'upgrade'))).toEqual([]);
  expectConverged(productionShape());
});
