import type { ApiServer } from '../../../kube/api/kubectl.ts';
import { awaitBoth } from '../../../kube/query-hosts.ts';
import { asKonvergeError, type Diagnostic, type Probe } from '../../../lib/index.ts';
import { abbreviateNames, isHostError } from '../../../lib/internal.ts';
import { type DataPlaneReport, diagnose, needsPathTests, type TestedNode } from './diagnose.ts';
import { addPathTests, type ReadNode } from './paths.ts';
import { planTests } from './plan.ts';
import { dataPlaneProbe } from './probe.ts';
import { allPoliciesProbe, type DualTopology, type Topology, topologyProbe } from './topology.ts';

interface DataPlaneAccess {
  /** The control-plane node that queries the API. */
  readonly controlPlane: string;
  readonly api: ApiServer;
  /** The hosts to test from. */
  readonly nodes: readonly string[];
  /** The number of all nodes. Default: that of `nodes`. */
  readonly clusterSize?: number;
  readonly read: <T>(host: string, probe: Probe<T>) => Promise<T>;
}

interface DataPlaneSettings {
  /** The value of `verify.dataPlane`. */
  readonly dataPlane: boolean;
  /** Whether konverge installs the network plugin. If not, the tests run only if one is running. */
  readonly network: boolean;
  /** Whether to test IPv6 too. */
  readonly dualStack?: boolean | undefined;
}

const notTested = (reason: string): DataPlaneReport => ({
  problems: [],
  verified: [],
  skipped: [`the data plane: ${reason}`],
});

/**
 * Tests pod traffic, a cluster IP and cluster DNS from every node, for `verify` and `status`. Read-only; one round trip
 * to the control plane and one to each node. @throws ProbeFailed when the API does not answer
 */
export async function checkDataPlane(access: DataPlaneAccess, settings: DataPlaneSettings): Promise<DataPlaneReport> {
  if (!settings.dataPlane) return notTested('verify.dataPlane is false');
  const { controlPlane, api, clusterSize = access.nodes.length } = access;
  const topology = await access.read(controlPlane, topologyProbe(api, clusterSize));
  // The kubelet reports Ready only once a plugin has configured the node.
  if (!settings.network && topology.nodes.length === 0) return notTested('no network plugin is running');
  const cluster = { ...topology, isDnsOptional: !settings.network };
  if (settings.dualStack !== true) return testFamily(access, cluster);
  // The IPv4 report names the other nodes.
  const withIpv6 = new Set(cluster.ipv6.nodes.map(({ name }) => name));
  const nodes = access.nodes.filter((name) => withIpv6.has(name));
  const [ipv4, ipv6] = await awaitBoth(testFamily(access, cluster), testFamily({ ...access, nodes }, cluster.ipv6));
  const unverified = [...(ipv4.unverified ?? []), ...(ipv6.unverified ?? []).map(forIpv6)];
  return {
    ...(unverified.length > 0 && { unverified }),
    problems: [...ipv4.problems, ...findMissingIpv6(cluster, access.nodes), ...ipv6.problems.map(forIpv6)],
    verified: [...ipv4.verified, ...ipv6.verified.map((text) => `IPv6: ${text}`)],
    skipped: [...ipv4.skipped, ...ipv6.skipped.map((text) => `${text} (IPv6)`)],
  };
}

const forIpv6 = <T extends Diagnostic>(problem: T): T => ({
  ...problem,
  message: `IPv6: ${problem.message}`,
  fix: problem.fix.replaceAll('iptables', 'ip6tables'),
});

/** Reports the Nodes and pods of a dual-stack cluster that have only an IPv4 address. */
function findMissingIpv6({ nodes, pods, ipv6 }: DualTopology, names: readonly string[]): readonly Diagnostic[] {
  const podKey = ({ namespace, name }: Topology['pods'][number]): string => `${namespace}/${name}`;
  const [known, dualNodes, dualPods] = [
    new Set(names),
    new Set(ipv6.nodes.map(({ name }) => name)),
    new Set(ipv6.pods.map(podKey)),
  ];
  const report = (kind: string, missing: readonly string[], fix: string): readonly Diagnostic[] =>
    missing.length === 0 ? [] : [{ message: `these ${kind} have no IPv6 address: ${abbreviateNames(missing)}`, fix }];
  return [
    ...report(
      'Nodes',
      nodes.map(({ name }) => name).filter((name) => known.has(name) && !dualNodes.has(name)),
      'check --node-ip in /var/lib/kubelet/kubeadm-flags.env, and that the host has both addresses',
    ),
    // A workload may ask its network plugin for one family, so only the cluster's own pods count.
    ...report(
      'pods',
      pods
        .filter((pod) => pod.namespace === 'kube-system' && known.has(pod.node))
        .map(podKey)
        .filter((key) => !dualPods.has(key)),
      'enable IPv6 in the network plugin, then recreate the pods',
    ),
  ];
}

async function testFamily(access: DataPlaneAccess, cluster: Topology): Promise<DataPlaneReport> {
  const errors = new Map<string, string>();
  async function readNode<T>(node: string, probe: Probe<T>): Promise<T | undefined> {
    try {
      return await access.read(node, probe);
    } catch (error) {
      if (!isHostError(error)) throw error;
      errors.set(node, asKonvergeError(error).message);
      return undefined;
    }
  }
  const outcomes = await Promise.all(
    planTests(cluster, access.nodes).map(async (plan) => {
      const results = await readNode(plan.node.name, dataPlaneProbe(plan, cluster));
      return results === undefined ? [] : [{ plan, results }];
    }),
  );
  const tested = outcomes.flat();
  const first = diagnose(cluster, tested);
  const isConclusive = first.problems.length === 0 && !needsPathTests(cluster, tested);
  const report = isConclusive ? first : await investigate(access, cluster, tested, readNode);
  const names = new Set(tested.map(({ plan }) => plan.node.name));
  const untested = access.nodes
    .filter((name) => !names.has(name))
    .map((name) => `the data plane from ${name}: ${errors.get(name) ?? 'it is not a Ready Node'}`);
  return { ...report, skipped: [...report.skipped, ...untested] };
}

/** Reads the policies of every kind. If one may have denied a test, it tests the paths between the nodes without pods. */
async function investigate(
  { controlPlane, api, read }: DataPlaneAccess,
  cluster: Topology,
  tested: readonly TestedNode[],
  readNode: ReadNode,
): Promise<DataPlaneReport> {
  const topology = { ...cluster, policies: await read(controlPlane, allPoliciesProbe(api)) };
  return diagnose(topology, needsPathTests(topology, tested) ? await addPathTests(topology, tested, readNode) : tested);
}
