// The downloads that only a cluster has, beside those that it shares with single roles.

import { type Artifact, releaseSources, type Sources, type SourceVars } from '../../kube/downloads/sources.ts';
import { defaultHelmVersion } from '../../kube/releases/index.ts';
import type { Release } from '../../lib/index.ts';
import { takeOverVars } from './settings.ts';

export * from '../../kube/downloads/sources.ts';

/** The vars that enable optional components. */
interface ComponentVars {
  readonly cluster: { readonly etcd: string };
  readonly nerdctl: { readonly enabled: boolean };
  readonly buildkit: { readonly enabled?: boolean | undefined };
}

/** Lists the artifacts that at least one host of the cluster downloads. */
export function listArtifacts({ cluster, nerdctl, buildkit }: ComponentVars): readonly Artifact[] {
  const always = ['containerd', 'runc', 'cniPlugins', 'crictl'] as const;
  return [
    ...always,
    ...(cluster.etcd === 'external' ? ['etcd' as const] : []),
    ...(nerdctl.enabled ? ['nerdctl' as const] : []),
    ...(buildkit.enabled === true ? ['buildkit' as const] : []),
  ];
}

const helmArchive: Release['file'] = (version, arch) => `helm-v${version}-linux-${arch}.tar.gz`;

const helmRelease: Release = {
  name: 'helm',
  repository: 'helm/helm',
  file: helmArchive,
  url: (version, arch) => `https://get.helm.sh/${helmArchive(version, arch)}`,
};

export const helmVersion = ({ versions }: Pick<SourceVars, 'versions'>): string =>
  versions.helm ?? defaultHelmVersion(versions.kubernetes);

/** Returns the vars of the role helm. @throws BadInput if no checksum is known */
export const buildHelmVars = (
  vars: SourceVars & { readonly takeOver?: boolean | undefined },
): { readonly source: Sources; readonly takeOver?: boolean } => ({
  ...takeOverVars(vars),
  source: releaseSources(helmRelease, helmVersion(vars), vars),
});
