import { z } from 'zod';
import { type Probe, sh } from '../../lib/index.ts';
import { sections } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { type NodeSummary, nodePath, parseNode, printNodes } from '../api/nodes.ts';
import { readsProbe } from '../api/request.ts';
import { controlPlaneComponents } from '../control-plane/static-pod.ts';
import { upgradeMarker } from '../paths.ts';

/** The static pod of a control-plane component. */
interface ControlPlanePod {
  /** For example `kube-apiserver`. */
  readonly name: string;
  readonly host: string;
  /** Version of the running image without the `v`, or empty if its tag is not a version. */
  readonly version: string;
  readonly ready: boolean;
}

/** The versions that a cluster is running, regardless of its files and packages. */
export interface ClusterVersions {
  /** The version reported by the queried API server. */
  readonly api: string;
  /** kubeadm's ClusterConfiguration as YAML, or empty if it is missing. */
  readonly configuration: string;
  /** The API server, controller manager and scheduler of every control-plane node. */
  readonly components: readonly ControlPlanePod[];
  /** Image version of the kube-proxy DaemonSet, or empty if there is none. */
  readonly kubeProxy: string;
  readonly nodes: readonly NodeSummary[];
  /** The target version of an interrupted `kubeadm upgrade` on the queried host. */
  readonly unfinished?: string;
}

const componentNames: readonly string[] = controlPlaneComponents;

const fields = [
  '{.metadata.labels.component}',
  '{.spec.nodeName}',
  '{.status.containerStatuses[0].image}',
  '{.spec.containers[0].image}',
  '{.status.containerStatuses[0].ready}',
];
const podsTemplate = `jsonpath={range .items[*]}${fields.join('|')}{"\\n"}{end}`;
const proxyTemplate = 'jsonpath={.spec.template.spec.containers[0].image}';

/**
 * Runs on a control-plane node. With `node`, it lists only that Node. Fails with ProbeFailed if the API server does not
 * respond.
 */
export function clusterVersionsProbe(api: ApiServer, node?: string): Probe<ClusterVersions> {
  const flags = node === undefined ? [] : ['--field-selector', `metadata.name=${node}`];
  const scripts = {
    version: sh`${defineKubectl(api)}
k get --raw /version || exit 1`,
    configuration: sh`k -n kube-system get configmap kubeadm-config --ignore-not-found -o 'jsonpath={.data.ClusterConfiguration}' || exit 1`,
    pods: sh`k -n kube-system get pods -l tier=control-plane -o ${podsTemplate} || exit 1`,
    proxy: sh`k -n kube-system get daemonset kube-proxy --ignore-not-found -o ${proxyTemplate} || exit 1`,
    nodes: sh`${printNodes({ flags })} || exit 1`,
    marker: sh`[ ! -f ${upgradeMarker} ] || cat ${upgradeMarker}`,
  };
  const { script, parse } = sections('cluster-versions', scripts, (output) => ({
    api: /"gitVersion": *"v([^"]+)"/.exec(output('version'))?.[1] ?? '',
    configuration: output('configuration').replace(/\n+$/, ''),
    components: output('pods')
      .split('\n')
      .flatMap((line) => parseComponent(line.split('|'))),
    kubeProxy: parseImageVersion(output('proxy').trim()),
    nodes: output('nodes')
      .split('\n')
      .flatMap((line) => parseNode(line) ?? []),
    ...(output('marker') !== '' && { unfinished: output('marker').trim() }),
  }));
  function parseOnce(out: Buffer): ClusterVersions {
    const versions = parsed.get(out) ?? parse(out);
    parsed.set(out, versions);
    return versions;
  }
  return { script, parse: parseOnce };
}

/** All hosts of a play get the same output, which has a line for each of them. */
const parsed = new WeakMap<Buffer, ClusterVersions>();

const apiServerPods = '/api/v1/namespaces/kube-system/pods?labelSelector=tier=control-plane,component=kube-apiserver';
const containers = z.array(z.object({ image: z.string().optional(), ready: z.boolean().optional() })).default([]);
const podSchema = z.object({
  spec: z.object({ nodeName: z.string().optional(), containers }),
  status: z.object({ containerStatuses: containers }),
});
const podListSchema = z.object({ items: z.array(podSchema) });

/** Like `clusterVersionsProbe`, for the API servers and one Node. It starts no kubectl, because every node needs it. */
export const kubeletSkewProbe = (api: ApiServer, name: string): Probe<Pick<ClusterVersions, 'components' | 'nodes'>> =>
  readsProbe('kubelet-skew', api, [apiServerPods, nodePath(name)], ([pods, object]) => {
    const components = podListSchema.parse(pods).items.flatMap(({ spec, status }) => {
      const { image, ready } = status.containerStatuses[0] ?? {};
      return parseComponent(['kube-apiserver', spec.nodeName, image, spec.containers[0]?.image, String(ready)]);
    });
    const node = object === undefined ? undefined : parseNode(JSON.stringify(object));
    return { components, nodes: node === undefined ? [] : [node] };
  });

/** `cells` has the values of `fields`. */
function parseComponent(cells: readonly (string | undefined)[]): readonly ControlPlanePod[] {
  const [name = '', host = '', statusImage = '', specImage = '', ready = ''] = cells;
  if (!componentNames.includes(name)) return [];
  // containerd may report only an image ID; the pod spec still has the tag.
  const version = parseImageVersion(statusImage) || parseImageVersion(specImage);
  return [{ name, host, version, ready: ready === 'true' }];
}

/** Returns `1.31.4` for `registry.k8s.io/kube-proxy:v1.31.4`, or '' if the tag is not a Kubernetes version. */
export const parseImageVersion = (image: string): string => /:v(\d+\.\d+\.\d+)(?:@|$)/.exec(image)?.[1] ?? '';

/** Returns the version stored in kubeadm-config, or undefined if there is none. */
export const configuredVersion = ({ configuration }: Pick<ClusterVersions, 'configuration'>): string | undefined =>
  /^kubernetesVersion: *"?v?(\d+\.\d+\.\d+)/m.exec(configuration)?.[1];

/** The `kubeadm upgrade` subcommand that a control-plane node needs, or undefined if it is up to date. */
export type UpgradeStep = 'apply' | 'node' | undefined;

/**
 * The first node to be upgraded runs `apply`. An interrupted `apply` is detected by the version in kubeadm-config,
 * which kubeadm writes after upgrading the components. `running` must have been read on `host`.
 */
export function decideUpgradeStep(host: string, version: string, running: ClusterVersions): UpgradeStep {
  if (configuredVersion(running) !== version) return 'apply';
  const local = running.components.filter((component) => component.host === host);
  const isUpgraded =
    running.api === version && local.length >= 3 && local.every((component) => component.version === version);
  if (!isUpgraded) return 'node';
  // After the last pod, kubeadm renews admin.conf and configures the kubelet. `apply` completes both.
  return running.unfinished === version ? 'apply' : undefined;
}

/**
 * Whether kube-proxy is behind a fully upgraded control plane. kubeadm upgrades it and CoreDNS with the last
 * control-plane node, so an interruption there leaves them behind.
 */
export const needsAddonUpgrade = ({ components, kubeProxy }: ClusterVersions, version: string): boolean =>
  kubeProxy !== '' && kubeProxy !== version && components.every((component) => component.version === version);
