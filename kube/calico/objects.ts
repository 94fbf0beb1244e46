import { z } from 'zod';
import { badInput } from '../../lib/index.ts';
import { isDualStack, networkOfFamily } from '../../lib/internal.ts';
import { namedObject } from '../manifests/kube-object.ts';
import { desiredModes, ipv6Environment, withBothFamilies } from './changes.ts';
import { mtuAnnotation, noTyphaService } from './state.ts';
import type { CalicoVars } from './vars.ts';

interface Settings extends CalicoVars {
  /** Records the MTU in the pod template, so that calico-node restarts: it reads calico-config only at startup. */
  readonly annotateMtu?: boolean;
}

export type KubernetesObject = z.output<typeof namedObject>;

const containerSchema = z.looseObject({ name: z.string(), image: z.string() });
const workloadSchema = z.looseObject({
  spec: z.looseObject({
    replicas: z.int().optional(),
    template: z.looseObject({
      spec: z.looseObject({
        initContainers: z.array(containerSchema).optional(),
        containers: z.array(containerSchema),
      }),
    }),
  }),
});
type Container = z.output<typeof containerSchema>;

/**
 * Adapts the upstream manifest to this cluster. Objects are matched by kind and name, not by position.
 * @throws BadInput if the documents are not the Calico manifest of this version
 */
export function calicoObjects(documents: readonly unknown[], settings: Settings): readonly KubernetesObject[] {
  const objects = documents.map((value) => namedObject.parse(value));
  if (!objects.some(({ kind, metadata }) => kind === 'DaemonSet' && metadata.name === 'calico-node')) {
    throw badInput('the Calico manifest has no DaemonSet calico-node', {
      fix: 'point source.urls to the raw calico.yaml or calico-typha.yaml, not to a web page',
    });
  }
  // Upstream's calico.yaml is calico-typha.yaml without these objects and the two references to them.
  const wanted = objects.filter(({ metadata }) => settings.variant === 'typha' || metadata.name !== 'calico-typha');
  return wanted.map((object) => patchObject(object, settings));
}

function patchObject(object: KubernetesObject, settings: Settings): KubernetesObject {
  switch (`${object.kind} ${object.metadata.name}`) {
    case 'ConfigMap calico-config':
      return withMtuAnnotation(patchConfigMap(object, settings), settings);
    case 'DaemonSet calico-node':
      return patchWorkload(annotatePods(object, settings), settings, (container) =>
        patchNodeContainer(container, settings),
      );
    case 'Deployment calico-typha':
      return patchWorkload(object, settings, (container) => container, settings.typhaReplicas);
    case 'Deployment calico-kube-controllers':
      return patchWorkload(object, settings, (container) => container);
    default:
      return object;
  }
}

const annotatedSchema = z.looseObject({ annotations: z.record(z.string(), z.string()).optional() });

function withMtuAnnotation<T extends Readonly<Record<string, unknown>>>(
  object: T,
  { annotateMtu, mtu = 0 }: Settings,
): T {
  if (annotateMtu !== true) return object;
  const metadata = annotatedSchema.parse(object['metadata'] ?? {});
  return {
    ...object,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [mtuAnnotation]: String(mtu) } },
  };
}

function annotatePods(object: KubernetesObject, settings: Settings): KubernetesObject {
  if (settings.annotateMtu !== true) return object;
  const { spec } = workloadSchema.parse(object);
  return { ...object, spec: { ...spec, template: withMtuAnnotation(spec.template, settings) } };
}

function patchConfigMap(object: KubernetesObject, settings: CalicoVars): KubernetesObject {
  const { variant, encapsulation, mtu, podSubnet } = settings;
  const data = z.record(z.string(), z.string()).parse(object['data']);
  if (variant === 'plain') data['typha_service_name'] = noTyphaService;
  if (encapsulation === 'vxlan') data['calico_backend'] = 'vxlan';
  if (mtu !== undefined) data['veth_mtu'] = String(mtu);
  const cniTemplate = data['cni_network_config'];
  if (isDualStack(podSubnet) && cniTemplate !== undefined) data['cni_network_config'] = withBothFamilies(cniTemplate);
  return { ...object, data };
}

function patchWorkload(
  object: KubernetesObject,
  settings: CalicoVars,
  edit: (container: Container) => Container,
  replicas?: number,
): KubernetesObject {
  const { spec } = workloadSchema.parse(object);
  const pod = spec.template.spec;
  const change = (container: Container): Container =>
    edit({ ...container, image: rewriteImage(container.image, settings) });
  const init = pod.initContainers === undefined ? {} : { initContainers: pod.initContainers.map(change) };
  const template = { ...spec.template, spec: { ...pod, ...init, containers: pod.containers.map(change) } };
  return { ...object, spec: { ...spec, ...(replicas === undefined ? {} : { replicas }), template } };
}

/** Moves one of Calico's images to `imageRegistry`. @throws BadInput if it belongs to another version */
export function rewriteImage(
  image: string,
  { imageRegistry, version }: Pick<CalicoVars, 'imageRegistry' | 'version'>,
): string {
  // Manifests use docker.io up to 3.30 and quay.io after that.
  const [, name, tag] = /^(?:docker|quay)\.io\/calico\/([a-z-]+):(.+)$/.exec(image) ?? [];
  if (name === undefined) return image;
  if (tag === `v${version}`) return `${imageRegistry}/${name}:${tag}`;
  throw badInput(`the Calico manifest is not for version ${version}: it uses ${image}`, {
    fix: 'point source.urls to the release tag of that version, not to a branch',
  });
}

const envSchema = z.array(z.looseObject({ name: z.string() }));
const probeSchema = z.looseObject({ exec: z.looseObject({ command: z.array(z.string()) }) });

function patchNodeContainer(container: Container, settings: CalicoVars): Container {
  if (container.name === 'install-cni') return patchInstaller(container, settings);
  if (container.name !== 'calico-node') return container;
  const { ipipMode, vxlanMode } = desiredModes(settings);
  const changed = withEnvironment(settings.variant === 'plain' ? withoutTypha(container) : container, {
    CALICO_IPV4POOL_CIDR: networkOfFamily(settings.podSubnet, 'IPv4') ?? '',
    CALICO_IPV4POOL_IPIP: ipipMode,
    CALICO_IPV4POOL_VXLAN: vxlanMode,
    IP_AUTODETECTION_METHOD: settings.autodetection,
    ...(settings.nftables === true && { FELIX_NFTABLESMODE: 'Enabled' }),
    ...ipv6Environment(settings),
  });
  return { ...changed, ...(settings.encapsulation === 'vxlan' ? withoutBird(container) : {}) };
}

/**
 * On every start, install-cni overwrites the host's plugins with those in its image (cni-plugin/pkg/install in Calico).
 * Unless it skips them, Calico and the cni-plugins role keep overwriting each other's files in /opt/cni/bin.
 */
function patchInstaller(container: Container, { hostPlugins }: CalicoVars): Container {
  return hostPlugins.length === 0
    ? container
    : withEnvironment(container, { SKIP_CNI_BINARIES: hostPlugins.join(',') });
}

function withEnvironment(container: Container, variables: Readonly<Record<string, string>>): Container {
  const others = envSchema.parse(container['env'] ?? []).filter(({ name }) => !(name in variables));
  return { ...container, env: [...others, ...Object.entries(variables).map(([name, value]) => ({ name, value }))] };
}

function withoutTypha(container: Container): Container {
  const env = envSchema.parse(container['env'] ?? []);
  return { ...container, env: env.filter(({ name }) => name !== 'FELIX_TYPHAK8SSERVICENAME') };
}

/** BIRD does not run with VXLAN, so a pod whose probes check it never becomes Ready. 3.33 has two dashes. */
function withoutBird(container: Container): Readonly<Record<string, unknown>> {
  const changed = ['livenessProbe', 'readinessProbe'].map((name) => {
    const { exec, ...rest } = probeSchema.parse(container[name]);
    const command = exec.command.filter((arg) => !/^--?bird-(live|ready)$/.test(arg));
    return [name, { ...rest, exec: { ...exec, command } }] as const;
  });
  return Object.fromEntries(changed);
}
