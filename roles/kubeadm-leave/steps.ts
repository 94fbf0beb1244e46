import { type HostHandle, type HostView, type Resource, refused, service, sh, waitFor } from '../../lib/index.ts';
import {
  controlPlaneTarget,
  defineKubectl,
  defineStackedEtcdctl,
  deleteNode,
  drainedNode,
  type EtcdState,
  findEtcdMember,
  findLeader,
  hostApiServer,
  removeEtcdMember,
  transferLeadership,
  waitForEndpointReady,
  waitForEtcdMember,
} from '../../lib/kubernetes/internal.ts';
import { resetNode } from '../kubeadm-reset/put-back.ts';
import type { LeaveStep } from './decide-leave.ts';
import type { KubeadmLeaveVars } from './vars.ts';

/** What every step out of the cluster needs to know. */
export interface Farewell {
  readonly host: Omit<HostView, 'vars'>;
  /** the host itself; undefined = it cannot be reached */
  readonly own: HostHandle | undefined;
  /** a healthy control plane that stays */
  readonly via: HostHandle;
  readonly etcd: EtcdState | undefined;
  readonly vars: KubeadmLeaveVars;
}

/** Makes one step of the decision so. */
export async function takeStep(step: LeaveStep, farewell: Farewell): Promise<void> {
  const { host, own, via, vars } = farewell;
  const api = controlPlaneTarget(via, vars);
  switch (step) {
    case 'release-vip':
      if (!host.groups.includes(vars.controlPlaneGroup)) return;
      await own?.ensure(service('keepalived.service', { enabled: false, running: false }));
      await via.ensure(waitForEndpointReady(vars));
      return;
    case 'drain':
      await via.ensure(
        drainedNode(host.name, api, {
          why: 'leaves the cluster',
          seconds: vars.drainSeconds,
          evenAlone: vars.deleteAlone,
        }),
        volumesReleased(host.name, farewell),
      );
      return;
    case 'remove-member':
      return removeMember(farewell);
    case 'reset-host':
      if (own !== undefined) await resetNode(own, vars);
      return;
    case 'forget':
      await via.ensure(deleteNode(host.name, api));
  }
}

/** Storage of the pods that went is attached to another Node only when this one has let go of it. */
function volumesReleased(node: string, { via, vars }: Farewell): Resource<unknown> {
  return waitFor(`no volume is attached to ${node}`, {
    until: sh`${defineKubectl(hostApiServer(via.host, vars))}
all=$(k get volumeattachments -o 'jsonpath={range .items[*]}{.spec.nodeName} {.metadata.name}{"\n"}{end}') || exit 1
left=$(printf '%s\n' "$all" | grep ${`^${node} `}) || exit 0
echo "$left"; exit 1`,
    seconds: vars.drainSeconds,
    fix: `see \`kubectl get volumeattachments\` and the log of the storage driver on ${node}`,
  });
}

async function removeMember({ host, own, via, etcd, vars }: Farewell): Promise<void> {
  const members = etcd?.members ?? [];
  const member = findEtcdMember({ ...host, members });
  const heir = findEtcdMember({ ...via.host, members });
  if (etcd === undefined || member === undefined || heir === undefined) {
    throw refused(`etcd on ${via.host.name} speaks for ${host.name}, but is no member itself`, {
      fix: 'run npx konverge site first: it makes every control plane that stays a member',
    });
  }
  const etcdctl = defineStackedEtcdctl(controlPlaneTarget(via, vars));
  if (own !== undefined && findLeader(etcd) === member.name) {
    // Only the leader can hand over, so it is asked in its own pod.
    const leading = defineStackedEtcdctl({ ...controlPlaneTarget(via, vars), name: host.name });
    await via.ensure(transferLeadership(host.name, leading));
  }
  await via.ensure(removeEtcdMember(member, etcdctl));
  const whole = members.every(({ id, healthy }) => healthy || id === member.id);
  if (whole)
    await via.ensure(waitForEtcdMember(via.host, etcdctl, `kubectl -n kube-system logs etcd-${via.host.name}`));
}
