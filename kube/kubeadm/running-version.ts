// The Kubernetes version of a role that is used on its own, and is given none. See docs/extending/built-in-roles.md.

import { type Context, type Probe, sh } from '../../lib/index.ts';
import { compareVersions, named, withQuery } from '../../lib/internal.ts';
import { kubeletConf, manifestsDir } from '../paths.ts';
import { listOtherHosts, queryHosts } from '../query-hosts.ts';

interface Versions {
  /** Only set on a node that has joined. */
  readonly kubelet?: string | undefined;
  readonly apiServer?: string | undefined;
  readonly isOffline?: true;
}

const versionsProbe: Probe<Versions> = withQuery(
  { kind: 'fixed', output: '' },
  {
    script: named(
      'kubernetes-versions',
      sh`[ ! -e ${kubeletConf} ] || timeout 10 kubelet --version 2>/dev/null
grep -hs '^[ -]*image: ' ${manifestsDir}/kube-apiserver.yaml || :`,
    ),
    parse: (out: Buffer): Versions => ({
      kubelet: /^Kubernetes v(\d+\.\d+\.\d+)/m.exec(out.toString('utf8'))?.[1],
      apiServer: /image: .*:v(\d+\.\d+\.\d+)/.exec(out.toString('utf8'))?.[1],
    }),
    assumed: { isOffline: true },
  },
);

/**
 * Returns the version that replaces the catalogue's default, so that an update of konverge upgrades no node: that of a
 * joined node's kubelet, or else that of the oldest API server. Returns undefined if there is no cluster yet.
 */
export async function findRunningVersion(context: Context, controlPlaneGroup: string): Promise<string | undefined> {
  const local = await context.read(versionsProbe);
  if (local.isOffline === true || local.kubelet !== undefined) return local.kubelet;

  const peers = listOtherHosts(context).filter(({ groups }) => groups.includes(controlPlaneGroup));
  const results = await queryHosts(context, peers, ({ read }) => read(versionsProbe));
  return [local, ...results.map(({ answer }) => answer)]
    .flatMap((versions) => versions?.apiServer ?? [])
    .toSorted(compareVersions)[0];
}
