import type { EtcdHosts } from '../../support/etcd-hosts.ts';

// Shared with test/faults/etcd-recovery.servers.test.ts.

export const names = ['mn01', 'mn02', 'mn03'];

// A long timeout, because an election may be in progress on a busy machine.
const etcdctl = `etcdctl --command-timeout=30s --cacert=/etc/etcd/pki/ca.crt --cert=/etc/etcd/pki/member.crt --key=/etc/etcd/pki/member.key`;
export const etcdctlFor = ({ inventory }: EtcdHosts, name: string): string =>
  `${etcdctl} --endpoints=https://${inventory.find((host) => host.name === name)?.address}:2379`;

/** Returns the sorted members as `NAME STATUS IS_LEARNER`, such as `mn01 started false`. */
export async function members(cluster: EtcdHosts, via: string): Promise<readonly string[]> {
  const list = await cluster.host(via).sh(`${etcdctlFor(cluster, via)} member list`);
  return list
    .split('\n')
    .map((line) => line.split(', '))
    .map(([, status, name, , , learner]) => `${name} ${status} ${learner}`)
    .toSorted();
}

export const allVoting = names.map((name) => `${name} started false`);

/** Runs the role on one host after another, as `serial: 1` does, and returns all changes. */
export async function runSerially(
  cluster: EtcdHosts,
  step: Parameters<EtcdHosts['run']>[0],
  check = false,
): Promise<readonly string[]> {
  const changed: string[] = [];
  for (const name of names) changed.push(...(await cluster.run(step, name, { check })).changed);
  return changed;
}
