import { hostname, userInfo } from 'node:os';
import { type Change, type Resource, type Script, sh, type Writer } from '../../index.ts';
import { type ApiServer, defineKubectl } from '../kubectl.ts';

/** Annotation of a Node that konverge has cordoned: for what, by whom, since when. */
export const cordonAnnotation = 'konverge/cordoned';

/** Whether a Node takes new pods, and whose doing it is when not. */
export interface Cordon {
  readonly unschedulable: boolean;
  /** what the annotation says; undefined = nobody of ours has cordoned it */
  readonly lease: string | undefined;
}

/** Fields of a jsonpath, parted by tabs. */
export const cordonFields = `{.spec.unschedulable}{"\\t"}{.metadata.annotations.${cordonAnnotation}}`;

export function parseCordon(line: string): Cordon {
  const [unschedulable, lease = ''] = line.split('\t');
  return { unschedulable: unschedulable === 'true', lease: lease === '' ? undefined : lease };
}

/**
 * The Node takes no new pods, and says why. One change sets both, so that no run can die between them. `why` is for people:
 * `upgrade to 1.32.13`.
 */
export async function cordonNode(host: Writer, node: string, why: string, via: ApiServer): Promise<void> {
  const lease = `${why}; ${userInfo().username}@${hostname()}, ${new Date().toISOString()}`;
  const patch = { metadata: { annotations: { [cordonAnnotation]: lease } }, spec: { unschedulable: true } };
  await host.run(patchNode(node, patch, via), { what: `cordon ${node}` });
}

/**
 * The Node takes new pods again if it was konverge that stopped it, in this run or in one that died. A Node that somebody
 * else has cordoned stays as it is.
 */
export function uncordonedNode(node: string, via: ApiServer): Resource<Cordon> {
  return {
    kind: 'cordon',
    id: node,
    probe: {
      script: sh`${defineKubectl(via)}
k get node ${node} --ignore-not-found -o ${`jsonpath=${cordonFields}`}`,
      parse: (out) => parseCordon(out.toString('utf8')),
    },
    diff: ({ lease }): readonly Change[] => (lease === undefined ? [] : [{ path: 'cordon', from: lease }]),
    apply: (host) => uncordonNode(host, node, via),
  };
}

/** Only for a Node that carries the annotation. */
export async function uncordonNode(host: Writer, node: string, via: ApiServer): Promise<void> {
  // null removes a field: RFC 7386.
  const patch = { metadata: { annotations: { [cordonAnnotation]: null } }, spec: { unschedulable: null } };
  await host.run(patchNode(node, patch, via), { what: `uncordon ${node}` });
}

const patchNode = (node: string, patch: object, via: ApiServer): Script => sh`${defineKubectl(via)}
k patch node ${node} --type merge -p ${JSON.stringify(patch)}`;
