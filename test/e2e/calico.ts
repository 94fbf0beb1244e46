import { expect } from 'vitest';
import { z } from 'zod';
import type { ContainerName } from '../lab/layout.ts';
import type { Kubectl } from '../lab/workload.ts';
import { ssh } from './site.ts';

/** What Calico keeps on hosts and in the API. The lab's stub has the same, apart from the IPAM blocks. */

const paths = '/run/calico /run/nodeagent /var/lib/calico /var/log/calico /opt/cni/bin/calico* /etc/cni/net.d/*calico*';

export const listCalicoLeftovers = (host: ContainerName): string =>
  ssh(
    host,
    `ls -d ${paths} 2>/dev/null; grep calico /proc/self/mounts; pgrep -l 'bird|calico|runsv'
{ ip -o link; ip route; ip -6 route; iptables-save; ip6tables-save; } | grep -E 'cali|10\\.244\\.'; :`,
  );

const podList = z.object({
  items: z.array(
    z.object({
      metadata: z.object({
        name: z.string(),
        annotations: z.record(z.string(), z.string()).default({}),
        deletionTimestamp: z.string().optional(),
      }),
      spec: z.object({ hostNetwork: z.boolean().optional() }),
      status: z.object({ phase: z.string(), podIP: z.string().optional() }),
    }),
  ),
});

/** Lists the running pods of the pod network, each with its address and the one in Calico's annotation. */
export function listPodAddresses(kubectl: Kubectl) {
  const { items } = podList.parse(JSON.parse(kubectl(['get', 'pods', '--all-namespaces', '-o', 'json'])));
  return items
    .filter(
      ({ metadata, spec, status }) => !spec.hostNetwork && !metadata.deletionTimestamp && status.phase === 'Running',
    )
    .map(({ metadata: { name, annotations }, status }) => ({
      name,
      address: status.podIP,
      recorded: annotations['cni.projectcalico.org/podIP']?.replace('/32', ''),
    }));
}

export async function expectAddressesRecorded(kubectl: Kubectl): Promise<void> {
  const misrecorded = () => listPodAddresses(kubectl).filter(({ address, recorded }) => address !== recorded);
  await expect.poll(misrecorded, { timeout: 90_000, interval: 2000 }).toEqual([]);
  expect(listPodAddresses(kubectl)).not.toEqual([]);
}
