#!/usr/bin/env node
import { extensionPoints, type HostView, hostSet, main, play } from 'konverge';
import {
  type ClusterVars,
  closingSteps,
  drainGateStep,
  haproxyPlay,
  isClusterHost,
  isControlPlane,
  isEtcdMember,
  isWorker,
  maintenanceGuard,
  roleVars,
  workerPlays,
} from 'konverge/cluster';
import { osPatch } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

const oneAtATime = { serial: 1, anyErrorsFatal: true } as const;

/** See docs/extending/playbooks.md. */
const points = extensionPoints({ plays: ['beforePatch', 'afterPatch'], steps: ['beforeNode', 'afterNode'] });

/** Installs operating system updates and reboots the hosts that need it. See docs/operations/patch.md. */
export const patch = points.playbook<typeof inventory, 'etcd' | 'workers'>(
  'patch',
  (cluster, added) => {
    const { group } = cluster;
    const vars = roleVars(group);
    const step = (name: 'resume' | 'check' | 'prepare' | 'patch') =>
      osPatch.for((host: HostView<ClusterVars>) => ({ ...vars.osPatch(host), step: name }));
    const controlPlanes = group('controlPlane');
    const etcdHosts = hostSet(group('etcd').hosts.filter((host) => isEtcdMember(host) && !isControlPlane(host)));
    const workers = hostSet(group('workers').hosts.filter((host) => !isEtcdMember(host) && !isControlPlane(host)));
    const members = hostSet([...etcdHosts.hosts, ...controlPlanes.hosts]);
    const hosts = hostSet([...members.hosts, ...workers.hosts]);
    const steps = [...added.beforeNode, step('patch'), ...added.afterNode, drainGateStep];
    return [
      // No other host goes out of service while an earlier run has left one so.
      play('Resume on the control plane and etcd', members, [step('resume')], oneAtATime),
      play('Resume on workers', workers, [step('resume')], { anyErrorsFatal: true }),
      play('Check the hosts', hosts, [step('check')], { anyErrorsFatal: true, endsPrefetch: true }),
      play('Find and download updates', hosts, [step('prepare')], { anyErrorsFatal: true }),
      ...added.beforePatch,
      haproxyPlay('Update haproxy configuration', group),
      play('Patch external etcd hosts', etcdHosts, steps, oneAtATime),
      play('Patch control-plane nodes', controlPlanes, steps, oneAtATime),
      ...workerPlays('Patch worker nodes', workers, steps),
      play('Verify the workloads', hosts, closingSteps(cluster, 'patch')),
      ...added.afterPatch,
    ];
  },
  {
    optional: ['etcd', 'workers'],
    scope: isClusterHost,
    guard: { ...maintenanceGuard, canSkip: isWorker },
    description: 'Install operating system updates and reboot, draining nodes.',
  },
);

await main(import.meta, patch);
