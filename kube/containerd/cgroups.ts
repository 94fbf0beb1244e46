import type { Resource } from '../../lib/index.ts';
import { type AnyResource, sh } from '../../lib/index.ts';
import { oneShot } from '../one-shot.ts';

const restore = sh`find /sys/fs/cgroup/devices -path '*/cri-containerd-*.scope/cgroup.procs' ! -exec grep -q . {} ';' -printf '%P\n' 2>/dev/null |
while read -r path; do
  while read -r pid; do echo "$pid" >"/sys/fs/cgroup/devices/$path"; done <"/sys/fs/cgroup/pids/$path" || :
done`;

/**
 * With cgroup v1, the process of a sandbox can be in the devices cgroup of its pod instead of its own. runc then lists no
 * process, so the next start of containerd takes the sandbox for leaked, and the pod restarts, even that of etcd.
 * With `restartOn`, this acts only if one of those has changed.
 */
export function restoredCgroups(restartOn?: readonly AnyResource[]): AnyResource {
  const what = 'move processes back to the cgroups of their containers';
  const resource: Resource<undefined> = {
    ...oneShot('command', 'devices cgroups', [], (host) => host.run(restore, { what })),
    gate: true,
    diff: (_, prior) =>
      !prior.changed(resource) && (restartOn?.some((each) => prior.changed(each)) ?? true) ? [{ path: what }] : [],
  };
  return resource;
}
