/* evidence
needs: own hosts
keepsDefaultCluster: false
releaseBinaries: [calico]
covers: [kube/calico, roles/calico, roles/calico-preflight, roles/preflight]
proves:
  Calico with dual stack and its default settings: cluster with real programs
*/

import { describe, expect, it } from 'vitest';
import { expectConverged, expectWorkingCluster, healthyMembers, kubectlIn, resetHosts, run } from '../e2e/cluster.ts';
import { ssh } from '../e2e/site.ts';
import { suppliedVersions } from '../lab/programs.ts';
import { dualStackVars, type Shape } from '../lab/shape.ts';
import type { Kubectl } from '../lab/workload.ts';
import { deployService, withoutFailedCall } from './service-client.ts';

/** Needs Calico in KONVERGE_LAB_PROGRAMS. With two minor versions, it installs the older one and upgrades it. */

const versions = suppliedVersions('calico').slice(-2);
const [first = '', second] = versions;
const pair: Shape = { controlPlane: ['mn02'], workers: ['mn02', 'mn03'], ipv6: true, vars: dualStackVars };
const kubectl: Kubectl = (args, input) => kubectlIn(pair, args, input);
const select = (version: string): readonly string[] => ['-e', `versions.calico=${version}`];

function expectBothFamilies(): void {
  for (const family of ['IPv4', 'IPv6'] as const) expectWorkingCluster(pair, { from: 'mn03', to: 'mn02', family });
}

describe.runIf(versions.length > 0)('real Calico with dual stack', () => {
  it('site builds the cluster, and a second run accepts both BIRD processes', () => {
    resetHosts(pair);
    run(pair, 'site', ...select(first));
    expectBothFamilies();
    expect(
      ssh('mn03', 'ss -Hltnp sport = :179')
        .match(/bird6?/g)
        ?.toSorted(),
    ).toEqual(['bird', 'bird6']);
    expectConverged(pair, ...select(first));
    expect(healthyMembers(pair, ...select(first))).toEqual(['mn02']);
  });

  it.runIf(second !== undefined)('site upgrades Calico to the next minor version without a failed call', async () => {
    deployService(kubectl);
    await withoutFailedCall(kubectl, `Calico ${first} to ${second}`, () => run(pair, 'site'));
    const images = kubectl(['-n', 'kube-system', 'get', 'pods', '-o', 'jsonpath={..spec.containers[*].image}']);
    expect(new Set(images.match(/(?<=calico\/\S+:v)\S+/g))).toEqual(new Set([second]));
    expectBothFamilies();
    expectConverged(pair);
  });
});
