// Reads what Nodes and pods say about their own faults.

import { type ClusterHost, getApiServer } from '../../cluster/core/topology.ts';
import { getEndpoint } from '../../cluster/features/endpoint/schema.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { subjectStatesProbe } from '../../kube/api/explain.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { conditionField, kindRows, listingProbe } from '../../kube/api/listing.ts';
import { nodeListing } from '../../kube/api/nodes.ts';
import { logReasonProbe, quoteProgram } from '../../kube/diagnosis/log-reason.ts';
import { diagnoseNodes, type NodeCause, nodeObservationProbe } from '../../kube/diagnosis/node-causes.ts';
import { ifReachable } from '../../kube/query-hosts.ts';
import { type Probe, type ReadContext, type Script, sh } from '../../lib/index.ts';
import { type ClusterState, isManaged, isUnready, type PodView } from '../../roles/verify/internal.ts';

const pressureConditions = ['DiskPressure', 'MemoryPressure', 'PIDPressure'] as const;

export interface Pressure {
  readonly node: string;
  readonly condition: (typeof pressureConditions)[number];
}

/** Shares the list of Nodes with the other probes of its round trip. */
export function pressureProbe(api: ApiServer): Probe<readonly Pressure[]> {
  const rows = kindRows('Node', ['{.metadata.name}', ...pressureConditions.map(conditionField)]);
  return listingProbe('node-pressure', nodeListing(api, rows), (getRows) =>
    getRows('Node').flatMap(([node = '', ...statuses]) =>
      pressureConditions.filter((_, i) => statuses[i] === 'True').map((condition) => ({ node, condition })),
    ),
  );
}

/** Why Nodes and pods are not Ready, by their names. */
export interface Reasons {
  readonly nodes: ReadonlyMap<string, NodeCause>;
  readonly pods: ReadonlyMap<string, string>;
}

const printKubeletLog: Script = sh`journalctl -q -u kubelet.service --since -2min -o cat`;

const printPodLog = (name: string): Script =>
  sh`ls -1t /var/log/pods/kube-system_${name}_*/*/*.log | head -n 1 | xargs -r cat`;

/** Reads nothing on a healthy cluster. `looksHealthy` tells whether a host was reached, and showed no fault of its own. */
export async function readReasons(
  context: Pick<ReadContext<ClusterVars>, 'read'>,
  controlPlane: ClusterHost,
  { nodes, pods }: ClusterState,
  looksHealthy: (host: string) => boolean,
): Promise<Reasons> {
  const api = getApiServer(controlPlane);
  const read = <State>(probe: Probe<State>, host = controlPlane.name) => ifReachable(() => context.read(host, probe));
  const readLog = async (host: string, print: Script) =>
    looksHealthy(host) ? read(logReasonProbe(print), host) : undefined;
  const unready = pods.filter((pod) => isUnready(pod) && (pod.node === '' || looksHealthy(pod.node)));
  const names = unready.map(({ name }) => name);
  const [observation, states] = await Promise.all([
    nodes.every(({ ready }) => ready) ? undefined : read(nodeObservationProbe(api)),
    names.length === 0 ? undefined : read(subjectStatesProbe(api, { namespace: 'kube-system', names })),
  ]);

  async function explainNode(cause: NodeCause): Promise<readonly [string, NodeCause]> {
    const log = cause.command === undefined ? await readLog(cause.host, printKubeletLog) : undefined;
    if (log === undefined) return [cause.host, cause];
    // With the node-local endpoint and with a virtual IP, konverge puts the endpoint's name in /etc/hosts.
    const repair = log.includes(`lookup ${getEndpoint(controlPlane.vars.cluster).host}`) && {
      fix: `if /etc/hosts has lost that name, run \`npx konverge site --limit ${cause.host}\`; otherwise check its DNS record`,
    };
    return [cause.host, { ...cause, ...repair, message: `${cause.message} (kubelet: ${log})` }];
  }
  // The logs of other parties' pods may hold anything, and are not read.
  async function explainPod(pod: PodView): Promise<readonly [string, string]> {
    const log = isManaged(pod) && pod.restarts > 0 ? await readLog(pod.node, printPodLog(pod.name)) : undefined;
    return [pod.name, [log, quoteProgram(states?.get(`Pod ${pod.name}`) ?? '')].filter(Boolean).join('; ')];
  }
  return {
    nodes: new Map(await Promise.all((observation === undefined ? [] : diagnoseNodes(observation)).map(explainNode))),
    pods: new Map(await Promise.all(unready.map(explainPod))),
  };
}
