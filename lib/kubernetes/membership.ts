import { type Probe, scaledTimeout, sh } from '../index.ts';
import { defineStackedEtcdctl } from './etcd/etcdctl.ts';
import { type EtcdMember, parseMembers } from './etcd/members.ts';
import type { ApiServer } from './kubectl.ts';
import { type NodeSummary, nodesTemplate, parseNode } from './nodes.ts';
import { caFile } from './paths.ts';

/** What the cluster says of one host, asked on a healthy control plane. */
export interface ClusterMembership {
  readonly node: NodeSummary | undefined;
  /** every member; undefined when etcd was not asked */
  readonly members: readonly EtcdMember[] | undefined;
  /** hex sha256 of the CA certificate */
  readonly ca: string;
  /** the CA certificate itself */
  readonly caPem: string;
}

export interface MembershipQuery {
  /** name of the Node that is asked about */
  readonly about: string;
  /** the control plane that is asked */
  readonly via: { readonly name: string } & ApiServer;
  readonly etcd: boolean;
}

/** Read-only; fails (ProbeFailed) when the API or etcd does not answer, since silence must not pass for "no". */
export function membershipProbe({ about, via, etcd }: MembershipQuery): Probe<ClusterMembership> {
  // The same words for every host, so that a run asks once for all of them. Variables and not files: a probe leaves no trace.
  // Right after init (or a restart) the API is ready before the kubelet has shown it etcd's pod.
  const members = sh`n=0
until members=$(e member list -w json 2>/dev/null); do
  n=$((n + 1)); [ $n -lt ${scaledTimeout(20)} ] || { e member list -w json; exit 1; }
  sleep 2
done
health=$(e endpoint health --cluster -w json 2>/dev/null)`;
  return {
    script: sh`${defineStackedEtcdctl(via)}
nodes=$(k get nodes -o ${nodesTemplate}) || exit 1
members= health=
${etcd ? members : sh`:`}
printf '@@ %s\n' "nodes
$nodes" "members
$members" "health
$health" "ca $(sha256sum <${caFile} | cut -c1-64)"
cat ${caFile}`,
    parse: (out) => parseCluster(out.toString('utf8'), about, etcd),
  };
}

function parseCluster(text: string, about: string, etcd: boolean): ClusterMembership {
  const parts = new Map<string, string>();
  for (const part of text.split(/^@@ /m).slice(1)) {
    const end = part.indexOf('\n');
    const [name = '', value] = part.slice(0, end).split(' ');
    if (value !== undefined) parts.set(`${name} hash`, value);
    parts.set(name, part.slice(end + 1).trim());
  }
  const of = (name: string): string => parts.get(name) ?? '';
  return {
    node: of('nodes')
      .split('\n')
      .map(parseNode)
      .find((node) => node?.name === about),
    members: etcd ? parseMembers(of('members'), of('health')) : undefined,
    ca: of('ca hash'),
    caPem: of('ca'),
  };
}
