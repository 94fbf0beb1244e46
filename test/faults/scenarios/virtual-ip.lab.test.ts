/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [docs/examples/virtual-ip, kube/endpoint, playbooks/site.ts, roles/haproxy, roles/keepalived, roles/kubeadm-join]
proves:
  The example virtual-ip on five hosts of the RHEL stub, with Kubernetes 1.29, keepalived and haproxy: cluster with stubs
*/

import { expect, vi } from 'vitest';
import { withoutChanges } from '../../e2e/adoption.ts';
import { resetHosts } from '../../e2e/cluster.ts';
import { changed, lab, predictedChanges, ssh } from '../../e2e/site.ts';
import { kubernetes, network } from '../../lab/layout.ts';
import { hostsOf } from '../../lab/shape.ts';
import { shape } from '../../lab/variants/repository.ts';
import { withApiClient } from '../api-client.ts';
import { mispredictions } from '../rounds.ts';
import type { CommandLine } from './cluster.ts';
import { createCanary } from './invariants.ts';
import { repairByTag } from './role-repairs.ts';
import { scenario } from './scenario.ts';
import { restore, upgrade } from './steps.ts';

/** `npx tsx playbooks/NAME.ts` in the checkout. */
const inCheckout: CommandLine = {
  cwd: '.',
  args: (command, { version }) =>
    `--import tsx playbooks/${command}.ts -i test/lab/variants/repository.ts -e versions.kubernetes=${version}`.split(
      ' ',
    ),
};

const listVipHolders = () => hostsOf(shape).filter((name) => ssh(name, 'ip -o addr').includes(` ${network.vip}/`));

// The group_vars are written for Rocky Linux 9.
vi.stubEnv('KONVERGE_LAB_SYSTEMS', 'el9');

scenario(inCheckout, { shape, version: kubernetes.oldest }, [
  {
    title: 'site builds the cluster',
    isOutage: true,
    async run(cluster) {
      resetHosts(shape);
      await withoutChanges(shape, () => cluster.run('site', '--check'));
      await cluster.runWithKill('site');
      createCanary(cluster);
      expect(listVipHolders()).toHaveLength(1);
      expect(cluster.kubectl('get nodes -o wide').match(/containerd:\/\/1\.6\./g)).toHaveLength(5);
      expect(ssh('wn01', 'grep server: /etc/kubernetes/kubelet.conf')).toBe(`server: https://${network.vip}:8443`);
    },
  },
  {
    title: 'site repairs a file, a unit, a sysctl and a package, as --check predicts',
    run(cluster) {
      ssh('wn01', 'echo "# by hand" >>/etc/crictl.yaml && systemctl disable --now chronyd');
      ssh('wn01', 'sysctl -w net.ipv4.tcp_fin_timeout=77 && rpm --erase --nodeps socat');
      const predicted = predictedChanges(cluster.run('site', '--check'));
      const repaired = changed(cluster.run('site'));
      expect(repaired.map((line) => line.split(' ')[1])).toEqual(['chrony', 'crictl', 'package-repos', 'sysctl']);
      expect(mispredictions(predicted, repaired)).toEqual([]);
      expect(ssh('wn01', 'sysctl -n net.ipv4.tcp_fin_timeout')).not.toBe('77');
    },
  },
  repairByTag,
  {
    title: 'the API answers within 10 s after the holder of the virtual IP loses power, and a new machine replaces it',
    isOutage: true,
    async run(cluster) {
      expect(listVipHolders()).toEqual(['mn01']);
      const { longestGap } = await withApiClient({ on: 'wn01', timeout: 1 }, 'failover', () => {
        lab('cut', 'mn01');
        ssh('wn01', 'sleep 15');
      });
      expect(longestGap).toBeLessThan(10);
      lab('reset', 'mn01');
      const rejoined = await cluster.runWithKill('site');
      expect(changed(rejoined).filter((line) => line.includes(' kubeadm-init '))).toEqual([]);
    },
  },
  { title: 'upgrade installs the next minor version', state: { version: kubernetes.older[0] }, run: upgrade },
  restore,
]);
