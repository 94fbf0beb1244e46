import { concurrentProbe, type Probe, sh } from '../../lib/index.ts';
import { poll } from '../../lib/internal.ts';
import { defineApiGet } from '../api/api-get.ts';
import type { NamedApiServer } from '../api/kubectl.ts';
import { type NodeSummary, nodesTemplate, parseNode } from '../api/nodes.ts';
import { defineStackedEtcdctl } from '../etcd/etcdctl.ts';
import { type EtcdMember, parseMembers } from '../etcd/members.ts';
import { caFile } from '../paths.ts';

/** The cluster's view of one host, read on a healthy control-plane node. */
export interface ClusterMembership {
  readonly node: NodeSummary | undefined;
  /** All etcd members, or undefined if etcd was not queried. */
  readonly members: readonly EtcdMember[] | undefined;
  /** Hex SHA-256 of the CA certificate. */
  readonly ca: string;
  readonly caPem: string;
}

interface MembershipQuery {
  /** Name of the Node to look up. */
  readonly about: string;
  /** The control-plane node to query. */
  readonly via: NamedApiServer;
  readonly etcd: boolean;
  /** A few names that include `about`. Only these Nodes are read, instead of all. */
  readonly among?: readonly string[] | undefined;
}

/** Fails with ProbeFailed if the API or etcd does not respond, so that an outage never reads as "not a member". */
export function membershipProbe({ about, via, etcd, among }: MembershipQuery): Probe<ClusterMembership> {
  // The script is identical for every host, so a run executes it once. It uses variables because a probe must not write
  // files. After init or a restart, the API server is ready before the kubelet has reported the etcd pod.
  const members = sh`${poll(sh`members=$(e member list -w json 2>/dev/null)`, { seconds: 120, every: 2 })} ||
  { e member list -w json; exit 1; }
health=$(e endpoint health --cluster -w json 2>/dev/null)`;
  const nodes =
    among === undefined
      ? sh`nodes=$(k get nodes -o ${nodesTemplate})`
      : sh`${defineApiGet(via)}
nodes=$(api_get ${among.map((name) => `/api/v1/nodes/${name}`)})`;
  return {
    script: concurrentProbe(sh`${defineStackedEtcdctl(via)}
${nodes} || exit 1
members= health=
${etcd ? members : sh`:`}
printf '@@ %s\n' "nodes
$nodes" "members
$members" "health
$health" "ca $(sha256sum <${caFile} | cut -c1-64)"
cat ${caFile}`),
    parse: (out) => parseMembership(out.toString('utf8'), about, etcd),
  };
}

function parseMembership(text: string, about: string, etcd: boolean): ClusterMembership {
  const parts = new Map<string, string>();
  for (const part of text.split(/^@@ /m).slice(1)) {
    const end = part.indexOf('\n');
    const [name = '', value] = part.slice(0, end).split(' ');
    if (value !== undefined) parts.set(`${name} hash`, value);
    parts.set(name, part.slice(end + 1).trim());
  }
  const section = (name: string): string => parts.get(name) ?? '';
  return {
    node: section('nodes')
      .split('\n')
      .map(parseNode)
      .find((node) => node?.name === about),
    members: etcd ? parseMembers(section('members'), section('health')) : undefined,
    ca: section('ca hash'),
    caPem: section('ca'),
  };
}
