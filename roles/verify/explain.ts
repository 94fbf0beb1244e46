import { subjectStatesProbe } from '../../kube/api/explain.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { withReason } from '../../kube/diagnosis/host-causes.ts';
import { diagnoseNodes, nodeObservationProbe } from '../../kube/diagnosis/node-causes.ts';
import { ifReachable } from '../../kube/query-hosts.ts';
import type { Context } from '../../lib/index.ts';
import type { HostFinding } from '../../lib/internal.ts';

export interface VerifyFinding extends HostFinding {
  /** The name of the pod, if the finding is that it is not Ready. */
  readonly unreadyPod?: string;
  /** Whether the finding is that the Node of `host` is not Ready. */
  readonly isUnreadyNode?: boolean;
  /** Whether the fault stays until somebody repairs it. */
  readonly isLasting?: boolean;
}

/** Adds what the cluster says to each finding about a Node or pod that is not Ready. */
export async function explainFindings(
  { read }: Context,
  api: ApiServer,
  findings: readonly VerifyFinding[],
): Promise<readonly HostFinding[]> {
  const names = findings.flatMap(({ unreadyPod }) => unreadyPod ?? []);
  const pods =
    names.length === 0 ? undefined : await read(subjectStatesProbe(api, { namespace: 'kube-system', names }));
  const nodes = findings.some(({ isUnreadyNode }) => isUnreadyNode)
    ? await ifReachable(async () => diagnoseNodes(await read(nodeObservationProbe(api))))
    : undefined;
  return findings.map(({ message, fix, host, unreadyPod, isUnreadyNode }) => {
    const cause = isUnreadyNode === true ? nodes?.find((node) => node.host === host) : undefined;
    if (cause !== undefined) return { host, message: cause.message, fix: cause.fix };
    return { host, fix, message: withReason(message, unreadyPod && pods?.get(`Pod ${unreadyPod}`)) };
  });
}
