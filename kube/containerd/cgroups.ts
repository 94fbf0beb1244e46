import type { Resource } from '../../lib/index.ts';
import { type AnyResource, sh } from '../../lib/index.ts';
import { named, nothingToUndo } from '../../lib/internal.ts';

const listEmpty = sh`(cd /sys/fs/cgroup/devices && find . -path '*/cri-containerd-*.scope/cgroup.procs' -exec grep -L . {} +) 2>/dev/null`;

const restore = sh`${listEmpty} |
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
  const resource: Resource<boolean> = {
    kind: 'command',
    id: 'devices cgroups',
    traits: { hasFreeId: true },
    probe: { script: named('empty-cgroups', sh`${listEmpty}; :`), parse: (out) => out.includes('cgroup.procs') },
    diff(isAffected, prior) {
      const restarts = restartOn?.some((each) => prior.changed(each)) ?? true;
      return isAffected && restarts && !prior.changed(resource) ? [{ path: what }] : [];
    },
    async apply(host) {
      await host.run(restore, { what });
    },
    ...nothingToUndo,
  };
  return resource;
}
