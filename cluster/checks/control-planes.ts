import type { Problem } from '../../lib/index.ts';
import { includesTcpPort } from '../../lib/kubernetes/internal.ts';
import { isWorker } from '../nodes.ts';
import { getNodePortRange, listHostPorts } from '../role-vars/ports.ts';
import { type ClusterCheck, type ClusterHost, controlPlanesOf, forNow } from './cluster-host.ts';

// On every machine, and no port of the cluster.
const sshPort = 22;

/** There is one at least, a stacked etcd has an odd number of members, and nobody is control plane and worker at once. */
export const members: ClusterCheck = (hosts) => {
  const count = controlPlanesOf(hosts).length;
  const both = hosts.filter(({ groups }) => groups.includes('controlPlane') && groups.includes('workers'));
  const problems: Problem[] = both.map(({ name }) => ({
    path: [],
    host: name,
    message: 'is in controlPlane and in workers',
    fix: 'keep one; control planes that run pods too: kubeadm.taintControlPlanes: false',
  }));
  if (count === 0)
    problems.push({ path: [], message: 'there is no control plane', fix: 'fill the group controlPlane' });
  if (count > 0 && count % 2 === 0 && hosts[0]?.vars.cluster.etcd === 'stacked') {
    const message = `${count} control planes make ${count} etcd members, which survive no more losses than ${count - 1}`;
    problems.push({ path: [], message, fix: `take ${count - 1} or ${count + 1}`, ...forNow(hosts) });
  }
  return problems;
};

/** A cluster without workers runs workloads only if its control-plane nodes are not tainted. */
export const schedulable: ClusterCheck = (hosts) => {
  const controlPlanes = controlPlanesOf(hosts);
  const takesPods = hosts.some(isWorker) || controlPlanes.some(({ vars }) => !vars.kubeadm.taintControlPlanes);
  if (takesPods || controlPlanes.length === 0) return [];
  const message = 'there are no workers and the control-plane nodes are tainted, so your pods will stay Pending';
  return [{ path: ['kubeadm', 'taintControlPlanes'], message, fix: 'write false, or add workers', severity: 'note' }];
};

/** haproxy shares its hosts with the control plane, so its port must be free there and no NodePort. */
export const endpoint: ClusterCheck = (hosts) => {
  const vars = hosts[0]?.vars;
  if (vars === undefined) return [];
  const { port, name } = vars.cluster.endpoint;
  const problems: Problem[] = [];
  const tell = (message: string, fix: string): number =>
    problems.push({ path: ['cluster', 'endpoint', 'port'], message, fix });
  const owner = ownerOf(port, hosts);
  const free = [8443, 9443, 7443].find((each) => ownerOf(each, hosts) === undefined) ?? 10443;
  if (owner === 'NodePorts') {
    tell(`${port} lies among the NodePorts ${getNodePortRange(vars)}`, `take a port outside, such as ${free}`);
  } else if (owner !== undefined) tell(`${port} is taken by ${owner}`, `take a free port, such as ${free}`);
  if (hosts.some((host) => host.name === name)) {
    const message = `'${name}' is the name of a host`;
    problems.push({ path: ['cluster', 'endpoint', 'name'], message, fix: 'the VIP needs a name of its own' });
  }
  return problems;
};

/** What has this port on a control plane besides the balancer itself. */
function ownerOf(port: number, hosts: readonly ClusterHost[]): string | undefined {
  if (port === sshPort) return 'sshd';
  const taken = controlPlanesOf(hosts)
    .slice(0, 1)
    .flatMap((host) => listHostPorts(host));
  // haproxy's own port is among them once, its page of liveness besides.
  const others = taken.filter((each) => includesTcpPort(each, port)).map(({ owner }) => owner ?? 'the network plugin');
  const [own, twice] = others.filter((owner) => owner === 'haproxy');
  return others.find((owner) => owner !== 'haproxy') ?? (own === undefined ? undefined : twice);
}
