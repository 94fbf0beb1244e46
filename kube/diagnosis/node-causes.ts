// Explains a Node from its conditions, and from the pods that it needs: the network plugin, kube-proxy and the control plane.

import { type Diagnostic, type Probe, sh } from '../../lib/index.ts';
import { type ApiServer, apiProbe } from '../api/kubectl.ts';
import { conditionField, kindRows, parseRows, type Rows } from '../api/listing.ts';
import { nodeMessageRows, printNodes } from '../api/nodes.ts';
import { isPluginDaemonSet } from '../network/running-plugin.ts';
import { type Repair, repairWith, withReason } from './host-causes.ts';
import { quoteProgram } from './log-reason.ts';

export interface NotReadyNode {
  readonly name: string;
  /** The message of the condition Ready. */
  readonly reason: string;
}

export interface HostNetworkPod {
  readonly namespace: string;
  readonly name: string;
  readonly node: string;
  readonly isPlugin: boolean;
  readonly ready: boolean;
  /** The time since it was created or, if it is Ready, since one of its containers started. */
  readonly ageSeconds: number;
}

export interface NodeObservation {
  readonly notReady: readonly NotReadyNode[];
  readonly pods: readonly HostNetworkPod[];
}

const podRows = kindRows('Pod', [
  '{.metadata.namespace}',
  '{.metadata.name}',
  '{.spec.nodeName}',
  '{.metadata.ownerReferences[0].name}',
  conditionField('Ready'),
  '{.metadata.creationTimestamp}',
  '{.status.containerStatuses[*].state.running.startedAt}',
]);

export function nodeObservationProbe(api: ApiServer): Probe<NodeObservation> {
  const script = sh`${printNodes({ output: `jsonpath=${nodeMessageRows}` })} &&
  k get pods --all-namespaces --field-selector spec.hostNetwork=true -o ${`jsonpath=${podRows}`} &&
  date -u '+Time|%FT%TZ'`;
  return apiProbe('node-observation', api, script, (text) => parseObservation(parseRows(Buffer.from(text))));
}

function parseObservation(getRows: Rows): NodeObservation {
  const now = Date.parse(getRows('Time')[0]?.[0] ?? '');
  return {
    notReady: getRows('Node').flatMap(([name = '', ready, ...message]) =>
      ready === 'True' ? [] : [{ name, reason: quoteProgram(message.join('|')) }],
    ),
    pods: getRows('Pod').map(
      ([namespace = '', name = '', node = '', owner = '', ready, created = '', started = '']) => {
        const times = [created, ...(ready === 'True' ? started.split(' ') : [])].map((time) => Date.parse(time) || 0);
        const ageSeconds = (now - Math.max(...times)) / 1000;
        return { namespace, name, node, isPlugin: isPluginDaemonSet(owner), ready: ready === 'True', ageSeconds };
      },
    ),
  };
}

export interface NodeCause extends Diagnostic, Repair {
  readonly host: string;
  /** Whether the fault stays until somebody repairs it. */
  readonly isLasting: boolean;
}

/** Returns a cause for each Node that is not Ready. */
export function diagnoseNodes({ notReady, pods }: NodeObservation): readonly NodeCause[] {
  const plugins = new Map(pods.filter(({ isPlugin }) => isPlugin).map((pod) => [pod.node, pod]));
  const isRollingOut = [...plugins.values()].some(({ ageSeconds }) => ageSeconds < 60);
  return notReady.map(({ name: host, reason }) => {
    const cause = { host, message: withReason(`Node ${host} is not Ready`, reason), isLasting: false };
    if (!reason.includes('NetworkPluginNotReady')) return { ...cause, fix: `see \`journalctl -u kubelet\` on ${host}` };
    const pod = plugins.get(host);
    if (pod === undefined) return { ...cause, fix: `check that the network plugin has a running pod on ${host}` };
    if (!pod.ready) return { ...cause, fix: `see \`kubectl -n ${pod.namespace} describe pod ${pod.name}\`` };
    // A plugin writes its CNI configuration when its pod starts.
    return { ...cause, ...repairWith(`kubectl -n ${pod.namespace} delete pod ${pod.name}`), isLasting: !isRollingOut };
  });
}
