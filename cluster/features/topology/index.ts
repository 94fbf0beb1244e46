import type { Problem } from '../../../lib/index.ts';
import { getAtPath, withoutLeavingHosts } from '../../../lib/internal.ts';
import { anywhere, type ClusterCheck, checkEach, type Feature } from '../../core/feature.ts';
import { note } from '../../core/problems.ts';
import { asNote, each, resolvableName } from '../../core/rules.ts';
import { type ClusterHost, isOutsideCluster, listControlPlanes } from '../../core/topology.ts';
import { checkHostAddresses, checkNetworks, checkUniqueAddresses, checkVip } from './addresses.ts';
import { checkHostNames } from './names.ts';

/** Lowers an even etcd member count from an error to a note while hosts are leaving, because it is temporary. */
export const noteWhileLeaving = (hosts: readonly ClusterHost[]): Pick<Problem, 'severity'> =>
  withoutLeavingHosts(hosts).length < hosts.length ? { severity: 'note' } : {};

/** Checks that `cluster` is identical on all hosts. A host with other values would join a different cluster. */
const checkSameCluster: ClusterCheck = (hosts) => {
  const [first, ...others] = hosts;
  if (first === undefined) return [];
  return Object.keys(first.vars.cluster).flatMap((key) =>
    others
      .filter(({ vars }) => serializeField(vars.cluster, key) !== serializeField(first.vars.cluster, key))
      .map(({ name }) => ({
        path: ['cluster', key],
        host: name,
        message: `differs from the value on ${first.name}, but must be the same on all hosts`,
        fix: 'set it only in all.yaml',
      })),
  );
};

const serializeField = (cluster: object, key: string): string => JSON.stringify(getAtPath(cluster, [key]));

/** Checks that there is a control-plane node, and that a stacked etcd has an odd size. */
const checkNodeGroups: ClusterCheck = (hosts) => {
  const count = listControlPlanes(hosts).length;
  const problems: Problem[] = [];
  if (count === 0)
    problems.push({ path: [], message: 'there is no control-plane node', fix: 'add a host to the group controlPlane' });
  if (count > 0 && count % 2 === 0 && hosts[0]?.vars.cluster.etcd === 'stacked') {
    const message = `${count} control-plane nodes run ${count} etcd members, which tolerate no more failures than ${count - 1}`;
    problems.push({ path: [], message, fix: `use ${count - 1} or ${count + 1}`, ...noteWhileLeaving(hosts) });
  }
  return problems;
};

const isIdle = (host: ClusterHost): boolean => isOutsideCluster(host) && host.state === undefined;

const checkIdleHosts: ClusterCheck = (hosts) =>
  checkEach(hosts.filter(isIdle), (vars) => [
    vars.nonClusterHosts === 'configure'
      ? note('is prepared but does not join the cluster', 'add it to the group controlPlane or workers')
      : note(
          'is left alone unless it was prepared earlier or is the time server, and does not join the cluster',
          'add it to the group controlPlane or workers, or set nonClusterHosts',
        ),
  ]);

export const topologyFeature: Feature = {
  effects: {
    // checkSameCluster refuses differences in this section.
    cluster: anywhere,
    nonClusterHosts: anywhere,
  },
  rules: {
    ...each('cluster.dnsDomain cluster.endpoint.name', resolvableName),
    'cluster.certSANs': asNote(resolvableName),
  },
  checks: [
    checkHostNames,
    checkSameCluster,
    checkNetworks,
    checkUniqueAddresses,
    checkHostAddresses,
    checkVip,
    checkNodeGroups,
    checkIdleHosts,
  ],
};
