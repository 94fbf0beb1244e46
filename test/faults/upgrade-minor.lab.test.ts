/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/topology, cluster/features/upgrade, kube/control-plane, kube/drain, kube/endpoint, kube/upgrade,
   playbooks/patch.ts, playbooks/upgrade.ts, roles/kube-images, roles/kubeadm-package, roles/kubeadm-upgrade,
   roles/kubelet-upgrade, roles/network-preflight, roles/node-drained, roles/os-patch, roles/upgrade-preflight]
proves:
  Upgrade to the next minor version: cluster with stubs
  Hosts named by DNS: cluster with stubs
  Batches of several workers: cluster with stubs
*/

import { readFileSync, writeFileSync } from 'node:fs';
import { beforeAll, expect, it } from 'vitest';
import { expectConverged, expectVersion, expectWorkingCluster, resetHosts, run, useShape } from '../e2e/cluster.ts';
import { changed, listBoots, type SiteRun } from '../e2e/site.ts';
import { kubernetes, versionArgs } from '../lab/layout.ts';
import { addressIn, hostsOf, quickStart, type Shape } from '../lab/shape.ts';
import { withApiClient } from './api-client.ts';
import { killAtEvent } from './kill-playbook.ts';
import { installOldPackage } from './patch-package.ts';

/** The quick start's five hosts, named by DNS, with both workers in one batch. */

const domain = 'konverge-lab.test';
const cluster: Shape = { ...quickStart, domain, vars: { security: { encryption: true }, drain: { batch: 2 } } };
const acrossSubnets = { from: 'wn01', to: 'wn02' };

beforeAll(() => {
  const others = readFileSync('/etc/hosts', 'utf8').replaceAll(new RegExp(`^.*\\.${domain}\n`, 'gm'), '');
  const names = hostsOf(cluster).map((name) => `${addressIn(cluster, name)} ${name}.${domain}\n`);
  writeFileSync('/etc/hosts', names.join('') + others);
  return () => writeFileSync('/etc/hosts', others);
});

/** Expects that each worker's first change in these roles precedes the other's last one. */
function expectOneBatch({ resources }: SiteRun, roles: readonly string[]): void {
  const order = resources
    .filter(({ host, role, status }) => host.startsWith('wn') && roles.includes(role) && status === 'changed')
    .map(({ host }) => host);
  expect(order.join(' ')).toMatch(/wn01.* wn02.* wn01|wn02.* wn01.* wn02/);
}

it('site builds the previous minor version', () => {
  resetHosts(cluster);
  run(cluster, 'site', ...versionArgs(kubernetes.previousMinor));
  expectVersion(cluster, kubernetes.previousMinor);
});

it('upgrade finishes after three kills, without a failed request', { timeout: 45 * 60_000 }, async () => {
  const { failed } = await withApiClient({ on: 'wn01' }, 'upgrade', async () => {
    for (const moment of ['kube-images wn02', 'kubeadm-upgrade mn02', 'kubelet-upgrade mn03']) {
      const killed = await killAtEvent([moment], 'playbooks/upgrade.ts', ...useShape(cluster));
      expect(killed).toEqual({ killedAt: moment, failures: [] });
    }
    expectOneBatch(run(cluster, 'upgrade'), ['node-drained', 'kubelet-upgrade']);
  });
  expect(failed).toEqual([]);
  expectVersion(cluster, kubernetes.default);
  expectWorkingCluster(cluster, acrossSubnets);
  expectConverged(cluster);
});

it('patch reboots both workers together', () => {
  for (const name of quickStart.workers) installOldPackage(name);
  expectOneBatch(run(cluster, 'patch'), ['os-patch']);
  expect(hostsOf(cluster).map((name) => listBoots(name).length)).toEqual([1, 1, 1, 2, 2]);
  expectWorkingCluster(cluster, acrossSubnets);
  expect(changed(run(cluster, 'patch'))).toEqual([]);
});
