import { hostname } from 'node:os';
import { localUserName } from '../../lib/core/local-user.ts';
import { type Change, type Resource, type Script, sh, type Writer } from '../../lib/index.ts';
import { runState } from '../../lib/internal.ts';
import { type ApiServer, apiProbe, defineKubectl } from '../api/kubectl.ts';
import { cordonAnnotation, printNodeIfExists } from '../api/nodes.ts';

/** Whether a Node is cordoned, and whether konverge cordoned it. */
export interface Cordon {
  readonly unschedulable: boolean;
  /** The value of the cordon annotation, or undefined if konverge has not cordoned the Node. */
  readonly lease: string | undefined;
}

/** The Nodes that a dry run would have drained so far, each with its `batchNodes`. */
export const getPlannedDrains = runState(() => new Map<string, readonly string[]>());

const cordonTemplate = `jsonpath={.spec.unschedulable}{"\\t"}{.metadata.annotations.${cordonAnnotation}}`;

/** Prints the input of `parseCordon`, or nothing if the Node does not exist. It needs `k`. */
const printCordon = (node: string): Script => printNodeIfExists(node, { output: cordonTemplate });

function parseCordon(line: string): Cordon {
  const [unschedulable, annotation = ''] = line.split('\t');
  return { unschedulable: unschedulable === 'true', lease: annotation === '' ? undefined : annotation };
}

/** Cordons and annotates a Node in one patch, so that a killed run cannot leave one without the other. */
export async function cordonNode(host: Writer, node: string, why: string, via: ApiServer): Promise<void> {
  const annotation = `${why}; ${localUserName()}@${hostname()}, ${new Date().toISOString()}`;
  const patch = { metadata: { annotations: { [cordonAnnotation]: annotation } }, spec: { unschedulable: true } };
  await host.run(patchNode(node, patch, via), { what: `cordon ${node}` });
}

/** Returns the time in a cordon annotation, in milliseconds. */
export const getCordonTime = (lease: string): number => Date.parse(lease.split(', ').at(-1) ?? '');

/** Uncordons a Node that konverge cordoned, in this run or an interrupted one. Any other cordon is kept. */
export function uncordonedNode(node: string, via: ApiServer): Resource<Cordon> {
  return {
    kind: 'cordon',
    id: node,
    probe: apiProbe('cordon', via, printCordon(node), parseCordon),
    diff({ lease, unschedulable }, { check }): readonly Change[] {
      if (lease !== undefined) return [{ path: 'cordon', from: lease }];
      return check === true && !unschedulable && getPlannedDrains().has(node) ? [{ path: 'uncordon' }] : [];
    },
    apply: (host) => uncordonNode(host, node, via),
  };
}

/** Call this only for a Node that has the cordon annotation. */
export async function uncordonNode(host: Writer, node: string, via: ApiServer): Promise<void> {
  // null removes a field: RFC 7386.
  const patch = { metadata: { annotations: { [cordonAnnotation]: null } }, spec: { unschedulable: null } };
  await host.run(patchNode(node, patch, via), { what: `uncordon ${node}` });
}

const patchNode = (node: string, patch: object, via: ApiServer): Script => sh`${defineKubectl(via)}
k patch node ${node} --type merge -p ${JSON.stringify(patch)}`;
