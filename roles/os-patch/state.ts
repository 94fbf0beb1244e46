import { staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { memberMarker } from '../../kube/etcd/external/paths.ts';
import { etcdManifest, kubeletConf, patchMarker, upgradeMarker } from '../../kube/paths.ts';
import { type Probe, sh } from '../../lib/index.ts';

export type EtcdKind = 'stacked' | 'external';

/** What runs on a host. One that has not joined the cluster yet has none of it. */
export interface HostState {
  readonly isNode: boolean;
  readonly hasApiServer: boolean;
  readonly etcd: EtcdKind | undefined;
  readonly isPatchUnfinished: boolean;
  readonly isUpgradeUnfinished: boolean;
}

const apiServerManifest = staticPodManifestPath('kube-apiserver');

export const hostStateProbe: Probe<HostState> = {
  script: sh`for path in ${[kubeletConf, apiServerManifest, etcdManifest, memberMarker, patchMarker, upgradeMarker]}; do
  [ ! -e "$path" ] || echo "$path"
done`,
  parse(out) {
    const paths = new Set(out.toString('utf8').split('\n'));
    const external = paths.has(memberMarker) ? 'external' : undefined;
    return {
      isNode: paths.has(kubeletConf),
      hasApiServer: paths.has(apiServerManifest),
      etcd: paths.has(etcdManifest) ? 'stacked' : external,
      isPatchUnfinished: paths.has(patchMarker),
      isUpgradeUnfinished: paths.has(upgradeMarker),
    };
  },
};
