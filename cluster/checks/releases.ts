import { pluginName } from '../../lib/compat/calico-enabled.ts';
import type { Problem } from '../../lib/index.ts';
import {
  buildkitMisfit,
  calicoMisfit,
  containerdMisfit,
  crictlMisfit,
  etcdMisfit,
  kubernetesMisfit,
} from '../../releases/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import type { ClusterCheck } from './cluster-host.ts';

/** Releases go together, as far as they are used here. Each host may have versions of its own. */
export const releases: ClusterCheck = (hosts) =>
  hosts.flatMap(({ name: host, vars }) => misfits(vars).map((problem) => ({ ...problem, host })));

function misfits({ versions, cluster, network, calico, buildkit }: ClusterVars): readonly Problem[] {
  return [
    ...kubernetesMisfit(versions),
    ...containerdMisfit(versions),
    ...crictlMisfit(versions),
    ...(cluster.etcd === 'external' ? etcdMisfit(versions) : []),
    ...(pluginName({ network, calico }) === 'calico' ? calicoMisfit(versions) : []),
    ...(buildkit.enabled ? buildkitMisfit(versions) : []),
  ].map(({ of, message, fix, note }) => ({
    path: ['versions', of],
    message,
    fix,
    ...(note === true ? { severity: 'note' as const } : {}),
  }));
}
