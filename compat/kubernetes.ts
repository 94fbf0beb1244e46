// Deprecated exports of 'konverge/kubernetes' whose results or errors differ from those of their replacements.

import type { ApiServer } from '../kube/api/kubectl.ts';
import { checkHostInGroup } from '../kube/control-plane/nodes.ts';
import { drainedNode, drainPrecondition } from '../kube/drain/drain.ts';
import { decideJoin, type JoinState, type JoinStep } from '../kube/kubeadm/decide-join.ts';
import { checkVersionSkew } from '../kube/upgrade/skew.ts';
import type { ClusterVersions } from '../kube/upgrade/versions.ts';
import { isAtLeast } from '../lib/core/version.ts';
import type { HostView } from '../lib/inventory/types.ts';
import * as fields from '../lib/schema/fields.ts';
import type { Fault } from './faults.ts';

export type Decision =
  | { readonly steps: readonly JoinStep[]; readonly why: string; readonly refuse?: undefined }
  | { readonly refuse: string; readonly mend: string };

export function decide(state: JoinState): Decision {
  const decision = decideJoin(state);
  return decision.refuse === undefined ? decision : { refuse: decision.refuse, mend: decision.fix };
}

export const onlyIn = (group: string, host: HostView): readonly Fault[] =>
  checkHostInGroup(group, host).map(({ message, fix }) => ({ message, mend: fix }));

export interface Hindrance {
  readonly what: string;
  readonly mend: string;
}

export const skewHindrances = (running: ClusterVersions, version: string): readonly Hindrance[] =>
  checkVersionSkew(running, version).map(({ message, fix }) => ({ what: message, mend: fix }));

/** @throws TypeError if `version` is not `x.y.z` */
export function atLeast(version: string, minimum: `${number}.${number}`): boolean {
  if (!fields.version('1.29.6').safeParse(version).success) throw new TypeError(`not a Kubernetes version: ${version}`);
  return isAtLeast(version, minimum);
}

export interface DrainOptions {
  readonly why: string;
  readonly seconds: number;
  readonly evenAlone: boolean;
}

export const drained = (node: string, via: ApiServer, { evenAlone, ...options }: DrainOptions) =>
  drainedNode(node, via, { ...options, deleteUnmanagedPods: evenAlone });

export const drainable = (node: string, via: ApiServer, { evenAlone }: Pick<DrainOptions, 'evenAlone'>) =>
  drainPrecondition(node, via, { deleteUnmanagedPods: evenAlone });
