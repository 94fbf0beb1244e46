import type { Artifact } from './artifacts/sources.ts';
import type { ClusterVars } from './schema/index.ts';

/** Whatever is downloaded for a cluster of these vars, on one host or another. */
export function listArtifacts({ cluster, nerdctl, buildkit }: ClusterVars): readonly Artifact[] {
  const always = ['containerd', 'runc', 'cniPlugins', 'crictl'] as const;
  return [
    ...always,
    ...(cluster.etcd === 'external' ? ['etcd' as const] : []),
    ...(nerdctl.enabled ? ['nerdctl' as const] : []),
    ...(buildkit.enabled ? ['buildkit' as const] : []),
  ];
}
