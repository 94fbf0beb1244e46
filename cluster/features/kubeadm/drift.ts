import { z } from 'zod';
import { findInitCandidate, hostApiServer } from '../../../kube/control-plane/nodes.ts';
import { assertAdminAccess } from '../../../kube/drift/admin-access.ts';
import { undoesEdits } from '../../../kube/drift/decision.ts';
import { convergeFiles } from '../../../kube/drift/files.ts';
import { noteKubeletUnit } from '../../../kube/drift/kubelet-unit.ts';
import { convergeObjects } from '../../../kube/drift/objects.ts';
import { objectsSubject } from '../../../kube/kubeadm/drift.ts';
import { clusterShape } from '../../../kube/kubeadm/settings.ts';
import { defineRole, type Step } from '../../../lib/index.ts';
import { controlPlaneRepair } from '../../../roles/control-plane-config/internal.ts';
import { corednsSettings, corefileEditorProbe } from '../../../roles/coredns/internal.ts';
import type { ClusterHost } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import type { KubeadmBuilder } from './index.ts';

const kubeadmFiles = defineRole({
  name: 'kubeadm-files',
  vars: z.strictObject(clusterShape),
  async run(context, vars) {
    await Promise.all([noteKubeletUnit(context), convergeFiles(context, vars)]);
    if (findInitCandidate(context, vars) === context.host.name)
      await assertAdminAccess(context, hostApiServer(context.host, vars));
  },
});

const kubeadmObjects = defineRole({
  name: 'kubeadm-objects',
  vars: z.strictObject({ ...clusterShape, coredns: corednsSettings.prefault({}), restores: z.boolean() }),
  async run(context, { restores, ...vars }) {
    // Only one of the two steps compares the objects.
    if (restores !== (await undoesEdits(context, vars.repairDrift, objectsSubject))) return;
    await convergeObjects(context, vars, (api) => corefileEditorProbe(vars.coredns, api));
  },
});

/** These roles take a node that still awaits its adoption or promotion for a damaged one. */
export const driftRoles: readonly string[] = [kubeadmFiles.role, controlPlaneRepair.role, kubeadmObjects.role];

export interface DriftSteps {
  /** Kubeconfigs and certificates, on every node. It precedes the first use of the API. */
  readonly files: Step<ClusterVars>;
  /** The manifests of pods that are down, on all control-plane nodes at once. */
  readonly pods: Step<ClusterVars>;
  /** API objects, if their edits are undone. It precedes the roles that configure kube-proxy and CoreDNS. */
  readonly restoreObjects: Step<ClusterVars>;
  /** API objects, otherwise. It follows those roles, so that it names only what they leave. */
  readonly noteObjects: Step<ClusterVars>;
}

/** Returns the steps of `site` that compare what kubeadm wrote with the vars. It takes the result of `roleVars`. */
export function driftSteps({ kubeadmJoin: kubeadm }: { readonly kubeadmJoin: KubeadmBuilder }): DriftSteps {
  const objects = (restores: boolean): Step<ClusterVars> =>
    kubeadmObjects.for((host: ClusterHost) => ({ ...kubeadm(host), coredns: host.vars.coredns, restores }));
  return {
    files: kubeadmFiles.for(kubeadm),
    pods: controlPlaneRepair.for(kubeadm).tagged('control-plane-config'),
    restoreObjects: objects(true).when(({ vars }) => vars.kubeadm.repairDrift !== false),
    noteObjects: objects(false).when(({ vars }) => vars.kubeadm.repairDrift !== true),
  };
}
