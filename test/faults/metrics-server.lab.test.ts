/* evidence
needs: own hosts
keepsDefaultCluster: true
releaseBinaries: [flannel, metrics-server]
covers: [cluster/features/addons, cluster/features/network, playbooks/verify.ts, roles/network-manifest, roles/verify]
proves:
  metrics-server, and traffic through flannel: cluster with stubs
*/

import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { expectConverged, expectWorkingCluster, kubectlIn, resetHosts, run } from '../e2e/cluster.ts';
import { ssh } from '../e2e/site.ts';
import { mirror } from '../lab/layout.ts';
import { suppliedVersions } from '../lab/programs.ts';
import type { Shape } from '../lab/shape.ts';

// Two nodes in different subnets, with upstream's chart of metrics-server. Neither program has a stub.

const upstream = process.env['KONVERGE_UPSTREAM'];
const version = suppliedVersions('metrics-server').at(-1);
const isSupplied = upstream !== undefined && version !== undefined && suppliedVersions('flannel').length > 0;
const chart = join(upstream ?? '', 'addons/metrics-server-3.13.1');
const values = { image: { repository: `${mirror.registry}/metrics-server`, tag: `v${version}` } };
const pair: Shape = {
  controlPlane: ['xn02'],
  workers: ['xn03'],
  routed: ['xn03'],
  vars: { addons: { 'metrics-server': { preset: true, chart, values } } },
};

describe.skipIf(!isSupplied)('[needs KONVERGE_UPSTREAM, and both programs in KONVERGE_LAB_PROGRAMS]', () => {
  it('site builds the cluster, and kubectl top nodes lists both', async () => {
    resetHosts(pair);
    run(pair, 'site');
    const top = () => kubectlIn(pair, ['top', 'nodes', '--no-headers']);
    await expect.poll(top, { timeout: 120_000, interval: 5000 }).toMatch(/^xn02 +\d+m .*\nxn03 +\d+m /);
    process.stdout.write(`${top()}\n`);
  });

  it("verify passes, and pods reach each other through flannel's tunnel", () => {
    const sent = (): number => Number(ssh('xn02', 'cat /sys/class/net/flannel.1/statistics/tx_packets'));
    const before = sent();
    run(pair, 'verify');
    expectWorkingCluster(pair, { from: 'xn02', to: 'xn03', tolerateControlPlane: true });
    expect(sent()).toBeGreaterThan(before);
  });

  it('a second run changes nothing', () => expectConverged(pair));
});
