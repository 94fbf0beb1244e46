import { concurrentProbe, type Probe, sh } from '../../lib/index.ts';
import { poll, sections } from '../../lib/internal.ts';
import { defineApiGet } from '../api/api-get.ts';
import type { NamedApiServer } from '../api/kubectl.ts';
import { type NodeSummary, nodePath, parseNode, printNodes } from '../api/nodes.ts';
import { defineStackedEtcdctl, hasStackedEtcdLogin } from '../etcd/etcdctl.ts';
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
export const membershipProbe = ({ about, via, etcd, among }: MembershipQuery): Probe<ClusterMembership> =>
  buildProbe({ about, via, etcd, among }, true);

/** Like `membershipProbe`, but etcd is only asked for its list, and no member counts as healthy. */
export const membershipProbeWithoutHealth = (query: MembershipQuery): Probe<ClusterMembership> =>
  buildProbe(query, false);

function buildProbe({ about, via, etcd, among }: MembershipQuery, health: boolean): Probe<ClusterMembership> {
  // The script is identical for every host, so a run executes it once. It uses variables because a probe must not write
  // files. After init or a restart, the API server is ready before the kubelet has reported the etcd pod.
  const fail = sh`{ e member list -w json; exit 1; }`;
  // Waiting does not help without the login, and would delay its repair.
  const attempt = sh`members=$(e member list -w json 2>/dev/null) || { ${hasStackedEtcdLogin} || ${fail}; false; }`;
  const members = sh`${poll(attempt, { seconds: 120, every: 2 })} || ${fail}
printf %s "$members"`;
  const nodes =
    among === undefined
      ? sh`nodes=$(${printNodes()})`
      : sh`${defineApiGet(via)}
nodes=$(api_get ${among.map(nodePath)})`;
  const scripts = {
    nodes: sh`${defineStackedEtcdctl(via)}
${nodes} || exit 1
printf %s "$nodes"`,
    members: etcd ? members : sh``,
    health: etcd && health ? sh`e endpoint health --cluster -w json 2>/dev/null` : sh``,
    hash: sh`sha256sum <${caFile}`,
    ca: sh`cat ${caFile}`,
  };
  const probe = sections('membership', scripts, (output) => ({
    node: output('nodes')
      .split('\n')
      .map(parseNode)
      .find((node) => node?.name === about),
    members: etcd ? parseMembers(output('members'), output('health').trim()) : undefined,
    ca: output('hash').slice(0, 64),
    caPem: output('ca').trim(),
  }));
  return { ...probe, script: concurrentProbe(probe.script) };
}
