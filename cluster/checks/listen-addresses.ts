import type { Problem } from '../../lib/index.ts';
import { getAtPath } from '../../lib/internal.ts';
import type { ClusterCheck } from '../core/feature.ts';
import { at, error } from '../core/problems.ts';
import { findSysctl } from '../core/settings.ts';
import { type ClusterHost, isControlPlane, isEtcdMember, usesExternalEtcd } from '../core/topology.ts';
import { toText } from '../core/values.ts';

/** Lists the vars that give a program on this host an address to listen on. */
function listListenVars(host: ClusterHost): readonly string[] {
  const etcd = usesExternalEtcd(host) ? 'etcd.extraArgs' : 'kubeadm.etcdExtraArgs';
  const controlPlane = ['controllerManager', 'scheduler'].map((name) => `kubeadm.${name}ExtraArgs`);
  return [
    ...(isEtcdMember(host) ? ['metrics', 'client-http'].map((name) => `${etcd}.listen-${name}-urls`) : []),
    ...(isControlPlane(host) ? controlPlane.map((flags) => `${flags}.bind-address`) : []),
  ];
}

/** Refuses the address of one host in a var that another host inherits: its program could not bind that address. */
export const checkListenAddresses: ClusterCheck = (hosts) => {
  const owners = new Map(hosts.map(({ address, name }) => [address, name]));
  const checkVar = (host: ClusterHost, name: string): readonly Problem[] => {
    const path = name.split('.');
    const addresses = toText(getAtPath(host.vars, path) ?? '').match(/\d+(?:\.\d+){3}/g) ?? [];
    const foreign = addresses.find((address) => address !== host.address && owners.has(address));
    if (foreign === undefined) return [];
    const message = `${foreign} is the address of ${owners.get(foreign)}, so no other host can listen on it`;
    return at(path, { ...error(message, 'set it for each host in host_vars, with its own address'), host: host.name });
  };
  return hosts
    .filter(({ vars }) => findSysctl(vars, 'net.ipv4.ip_nonlocal_bind')?.value !== '1')
    .flatMap((host) => listListenVars(host).flatMap((name) => checkVar(host, name)));
};
