/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [commands/bundle, kube/backup, playbooks/bundle.ts, playbooks/mirror.ts, playbooks/restore.ts]
proves:
  A dual-stack machine, its backup and its bundle, all from the previous release of konverge: cluster with stubs
*/

import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, vi } from 'vitest';
import { lastRelease as release } from '../../compat/releases.ts';
import { addVars } from '../../e2e/adoption.ts';
import { expectWorkingCluster, resetHosts } from '../../e2e/cluster.ts';
import { project } from '../../e2e/project.ts';
import { changed } from '../../e2e/site.ts';
import { bundle, hosts, ipv6Address, kubernetes } from '../../lab/layout.ts';
import { createProject, editHosts, install } from '../../lab/quick-start.ts';
import { dualStackVars, type Shape } from '../../lab/shape.ts';
import { setUpstreamReachable } from '../air-gap.ts';
import { bundleFolder, home, packCheckout, packRelease, useOnlyBundle, writeBundle } from '../earlier-release.ts';
import { inProject } from './cluster.ts';
import { createCanary } from './invariants.ts';
import { scenario } from './scenario.ts';
import { reset, restoreFrom } from './steps.ts';

const machine = bundle.host;
const { address } = hosts[machine];
const shape: Shape = { controlPlane: [machine], workers: [machine], ipv6: true };

/**
 * The changes that CHANGELOG.md announces for the first `site` after the update from that release. The backup program
 * contains the version of konverge, so it changes with each release.
 */
const announced: readonly string[] = [
  `${machine} backup-schedule file /usr/local/sbin/konverge-backup`,
  `${machine} certificate-schedule file /usr/local/sbin/konverge-certificates`,
  `${machine} certificate-schedule timer konverge-certificates`,
  `${machine} containerd unit containerd.service.d/konverge-order.conf`,
];

afterAll(() => setUpstreamReachable(true));

scenario(inProject, { shape, version: kubernetes.default }, [
  {
    title: `${release} builds a cluster, a backup and a bundle`,
    async run(cluster) {
      resetHosts(shape);
      rmSync(home, { recursive: true, force: true });
      createProject(project, packRelease(release), shape, { labNames: true });
      editHosts(project, (text) => text.replace(`'${address}'`, `$&, ipv6Address: '${ipv6Address(address)}'`));
      addVars(dualStackVars);
      await writeBundle();
      cluster.run('site');
      createCanary(cluster);
      cluster.kubectl('create configmap before');
      cluster.run('backup');
    },
  },
  {
    title: 'after the update of konverge, site makes only the announced changes',
    run(cluster) {
      install(project, packCheckout());

      // Without the roles of these changes, the check finds no drift.
      const roles = announced.map((line) => line.split(' ')[1]).join(',');
      const check = cluster.attempt('site', '--check', '--exit-code');
      expect([check.code, changed(check)]).toEqual([5, announced]);
      expect(changed(cluster.run('site', '--check', '--exit-code', '--skip-tags', roles))).toEqual([]);

      expect(changed(cluster.run('site'))).toEqual(announced);
      cluster.run('site', '--check', '--exit-code');
      expectWorkingCluster(shape, { from: machine, to: machine, family: 'IPv6' });
      const fields = '{.status.addresses[?(@.type=="InternalIP")].address},{.spec.podCIDRs[*]}';
      expect(cluster.kubectl(`get node ${machine} -o jsonpath=${fields}`)).toBe(
        `${address} ${ipv6Address(address)},10.244.0.0/24 fd00:10:244::/64`,
      );
    },
  },
  {
    title: `restore brings back the backup of ${release}`,
    run(cluster) {
      const [file = ''] = readdirSync(join(project, 'backups')).filter((name) => name.endsWith('.tgz'));
      return restoreFrom(cluster, join(project, 'backups', file));
    },
  },
  {
    title: `a new machine without access to upstream becomes a cluster from the bundle of ${release}`,
    async run(cluster) {
      vi.stubEnv('KONVERGE_LAB_BUNDLE', bundleFolder);
      resetHosts(shape);
      await useOnlyBundle();
      cluster.run('mirror');
      await cluster.runWithKill('site');
      createCanary(cluster);
      // The image of the test's workload is not in the bundle.
      await setUpstreamReachable(true);
    },
  },
  reset,
]);
