import { ssh } from '../../e2e/site.ts';
import { busyboxImage, type ContainerName } from '../../lab/layout.ts';

/** A static pod that holds an address as kube-vip does: it removes the address only if it is stopped gracefully. */

const address = '10.77.9.1/32';

const container = {
  name: 'holder',
  image: busyboxImage,
  command: [
    'sh',
    '-c',
    `trap 'ip addr del ${address} dev lo; exit' TERM; ip addr add ${address} dev lo; sleep infinity & wait`,
  ],
  securityContext: { capabilities: { add: ['NET_ADMIN'] } },
};

export const addressHolder = {
  file: 'address-holder.yaml',
  manifest: JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'address-holder', namespace: 'kube-system' },
    spec: { hostNetwork: true, containers: [container] },
  }),
};

export const holdsAddress = (host: ContainerName): boolean => ssh(host, 'ip -o addr show dev lo').includes(address);
