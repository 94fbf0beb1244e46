import { orderedUnitProbe } from '../../roles/containerd/internal.ts';
import type { RunningDefault } from '../core/running-defaults.ts';
import { isNode } from '../core/topology.ts';

/** A unit that has the order of `containerd.startsBeforeKubelet: true` keeps it, because a new text restarts containerd. */
export const containerdOrderDefault: RunningDefault<boolean> = {
  probe: (host) =>
    isNode(host) && host.vars.containerd.startsBeforeKubelet === undefined ? orderedUnitProbe : undefined,
  decide:
    () =>
    ({ fact }) =>
      fact === true ? { containerd: { startsBeforeKubelet: true } } : undefined,
};
