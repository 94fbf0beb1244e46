import { type Probe, sh } from '../../index.ts';
import { type ApiServer, defineKubectl } from '../kubectl.ts';
import { type NodeSummary, nodesTemplate, parseNode } from '../nodes.ts';
import { upgradeMarker } from '../paths.ts';
import { controlPlaneComponents } from '../static-pod.ts';

/** A part of a control plane that a static pod runs. */
export interface ControlPlanePod {
  /** `kube-apiserver` */
  readonly name: string;
  readonly host: string;
  /** of the image that runs, without the `v`; '' = it has none that is a version */
  readonly version: string;
  readonly ready: boolean;
}

/** Which versions a cluster runs, whatever its files and its packages say. */
export interface ClusterVersions {
  /** the API server that was asked, by its own word */
  readonly api: string;
  /** kubeadm’s ClusterConfiguration, YAML; '' = there is none */
  readonly configuration: string;
  /** apiserver, controller-manager and scheduler of every control plane */
  readonly components: readonly ControlPlanePod[];
  /** of the image of kube-proxy’s DaemonSet; '' = there is none */
  readonly kubeProxy: string;
  readonly nodes: readonly NodeSummary[];
  /** the version to which kubeadm began to upgrade the host that was asked, and did not come to its end */
  readonly unfinished?: string;
}

const names: readonly string[] = controlPlaneComponents;

const fields = [
  '{.metadata.labels.component}',
  '{.spec.nodeName}',
  '{.status.containerStatuses[0].image}',
  '{.spec.containers[0].image}',
  '{.status.containerStatuses[0].ready}',
];
const podsTemplate = `jsonpath={range .items[*]}${fields.join('|')}{"\\n"}{end}`;
const proxyTemplate = 'jsonpath={.spec.template.spec.containers[0].image}';

/** Asked on a control plane. Fails (ProbeFailed) when that API server does not answer. */
export function clusterVersionsProbe(api: ApiServer): Probe<ClusterVersions> {
  return {
    script: sh`${defineKubectl(api)}
version=$(k get --raw /version) || exit 1
configuration=$(k -n kube-system get configmap kubeadm-config --ignore-not-found -o 'jsonpath={.data.ClusterConfiguration}') || exit 1
pods=$(k -n kube-system get pods -l tier=control-plane -o ${podsTemplate}) || exit 1
proxy=$(k -n kube-system get daemonset kube-proxy --ignore-not-found -o ${proxyTemplate}) || exit 1
nodes=$(k get nodes -o ${nodesTemplate}) || exit 1
printf '%s\n@@\n' "$version" "$configuration" "$pods" "$proxy" "$nodes"
[ ! -f ${upgradeMarker} ] || cat ${upgradeMarker}`,
    parse: (out) => parseRunning(out.toString('utf8')),
  };
}

function parseRunning(text: string): ClusterVersions {
  const [version = '', configuration = '', pods = '', proxy = '', nodes = '', mark = ''] = text.split(/\n@@\n/);
  return {
    api: /"gitVersion": *"v([^"]+)"/.exec(version)?.[1] ?? '',
    configuration,
    components: pods.split('\n').flatMap(parseComponent),
    kubeProxy: parseImageVersion(proxy),
    nodes: nodes.split('\n').flatMap((line) => parseNode(line) ?? []),
    ...(mark !== '' && { unfinished: mark.trim() }),
  };
}

function parseComponent(line: string): readonly ControlPlanePod[] {
  const [name = '', host = '', runs = '', wished = '', ready = ''] = line.split('|');
  if (!names.includes(name)) return [];
  // containerd may name an image by its id alone; the pod then still says which it was made from.
  return [{ name, host, version: parseImageVersion(runs) || parseImageVersion(wished), ready: ready === 'true' }];
}

/** `registry.k8s.io/kube-proxy:v1.31.4` → `1.31.4`; '' = its tag is none of Kubernetes’ versions */
export const parseImageVersion = (image: string): string => /:v(\d+\.\d+\.\d+)(?:@|$)/.exec(image)?.[1] ?? '';

/** The version that kubeadm takes the cluster for; undefined = it has stored none. */
export const configuredVersion = ({ configuration }: Pick<ClusterVersions, 'configuration'>): string | undefined =>
  /^kubernetesVersion: *"?v?(\d+\.\d+\.\d+)/m.exec(configuration)?.[1];
