import { ssh } from '../../e2e/site.ts';
import { busyboxImage, type ContainerName } from '../../lab/layout.ts';

/** A static pod that holds an address as kube-vip does: it removes the address only if it is stopped gracefully. */

export const staticPodFile = 'address-holder.yaml';

export function addressHolder(address: string): string {
  const change = (verb: string): string => `ip addr ${verb} ${address}/32 dev lo`;
  const script = `trap '${change('del')}; exit' TERM; ${change('add')}; sleep infinity & wait`;
  const container = {
    name: 'holder',
    image: busyboxImage,
    command: ['sh', '-c', script],
    securityContext: { capabilities: { add: ['NET_ADMIN'] } },
  };
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'address-holder', namespace: 'kube-system' },
    spec: { hostNetwork: true, containers: [container] },
  });
}

/** Lists the addresses of 10.77.9.0/24, which the lab does not use otherwise. */
export const listHeldAddresses = (host: ContainerName): readonly string[] =>
  ssh(host, 'ip -o addr show dev lo').match(/10\.77\.9\.\d+/g) ?? [];
