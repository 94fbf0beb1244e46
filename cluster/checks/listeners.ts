import { includesTcpPort } from '../../kube/ports.ts';
import type { Problem } from '../../lib/index.ts';
import { bundlePort, servesBundle } from '../artifacts/bundle-host.ts';
import { getBalancer, getEndpoint } from '../endpoint/index.ts';
import { listHostPorts } from '../role-vars/ports.ts';
import { type ClusterHost, isControlPlane, isNode, listControlPlanes } from '../topology.ts';
import { getKubeletSettings } from './components/kubelet-settings.ts';
import { at, error, type Path } from './findings.ts';
import type { ClusterCheck } from './topology.ts';

/** sshd runs on every host but is not in the cluster's port table. */
export const sshPort = 22;

/** A port that a var chooses, with the owner that it has in the port table. */
type Listener = readonly [path: Path, port: number, owner: string];

function listListeners(host: ClusterHost): readonly Listener[] {
  const { cluster, haproxy } = host.vars;
  const listeners: Listener[] = [];
  if (isControlPlane(host)) listeners.push([['cluster', 'apiPort'], cluster.apiPort, 'kube-apiserver']);
  if (getBalancer(host) !== undefined) listeners.push([['haproxy', 'livenessPort'], haproxy.livenessPort, 'haproxy']);
  if (servesBundle(host)) listeners.push([['mirror'], bundlePort(host), 'nginx']);
  const kubelet = getKubeletSettings(host.vars);
  const readOnlyPort = Number(kubelet.get('readOnlyPort'));
  if (isNode(host) && readOnlyPort > 0) listeners.push([kubelet.pathOf('readOnlyPort'), readOnlyPort, '']);
  return listeners;
}

/** Checks that each port that the vars choose is free. checkEndpoint covers the endpoint, and checkNodePorts the NodePorts. */
export const checkListeners: ClusterCheck = (hosts) => {
  const [controlPlane] = listControlPlanes(hosts);
  return hosts.flatMap((host) =>
    listListeners(host).flatMap(([path, port, self]): readonly Problem[] => {
      const isFrontend = getBalancer(host) !== undefined && port === getEndpoint(host.vars.cluster).port;
      if (isFrontend && (self === 'haproxy' || self === 'kube-apiserver')) return [];
      const owners = listHostPorts(host, controlPlane)
        .filter((entry) => includesTcpPort(entry, port))
        .map(({ owner }) => owner ?? 'the network plugin');
      const other = port === sshPort ? 'sshd' : owners.find((owner) => owner !== self && owner !== 'NodePorts');
      const problems = at(path, other !== undefined && error(`port ${port} is used by ${other}`, 'use a free port'));
      return problems.map((problem) => ({ ...problem, host: host.name }));
    }),
  );
};
