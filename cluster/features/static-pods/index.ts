import {
  describeStaticPod,
  type OtherStaticPod,
  parseStaticPod,
} from '../../../kube/control-plane/other-static-pods.ts';
import { adminConf, superAdminConf } from '../../../kube/paths.ts';
import { validateManifest } from '../../../kube/static-pods/manifest.ts';
import { revealText } from '../../../kube/static-pods/resources.ts';
import type { Problem } from '../../../lib/index.ts';
import { memoize, omitUndefined } from '../../../lib/internal.ts';
import { type Feature, nodes, onEachHost, perNode, type Scope } from '../../core/feature.ts';
import { at, error } from '../../core/problems.ts';
import { type ClusterHost, type ClusterMembers, isControlPlane, isNode } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { buildEndpointVars } from '../endpoint/modes.ts';
import { getStaticPods } from './schema.ts';

/** The `path` of each pod is its file name. */
const listPods = memoize((vars: ClusterVars): readonly OtherStaticPod[] =>
  Object.entries(getStaticPods(vars) ?? {}).flatMap(
    ([name, content]) => parseStaticPod(name, revealText(content)) ?? [],
  ),
);

const checkManifests = (vars: ClusterVars): readonly Problem[] =>
  Object.entries(getStaticPods(vars) ?? {}).flatMap(([name, content]) =>
    at(
      ['staticPods', name],
      validateManifest(name, revealText(content)).problems.map(({ message, fix }) => error(message, fix)),
    ),
  );

const checkDuplicates = (vars: ClusterVars): readonly Problem[] =>
  listPods(vars).flatMap((pod, index, all) => {
    const first = all.slice(0, index).find(({ name, namespace }) => name === pod.name && namespace === pod.namespace);
    const fix = 'remove one of them, or rename its pod';
    return at(['staticPods', pod.path], first && error(`${first.path} also has the ${describeStaticPod(pod)}`, fix));
  });

const workers: Scope = { ...nodes, includes: (host) => isNode(host) && !isControlPlane(host) };

const checkWorkerMounts = (vars: ClusterVars): readonly Problem[] =>
  listPods(vars).flatMap(({ path, mounts }) => {
    const kubeconfig = mounts.find((mount) => mount === adminConf || mount === superAdminConf);
    const problem = error(`mounts ${kubeconfig}, which a worker does not have`, 'set it in control-plane.yaml');
    return at(['staticPods', path], kubeconfig !== undefined && problem);
  });

export function staticPodsRoleVars(cluster: ClusterMembers) {
  const hasEndpointPod = ({ vars }: ClusterHost): boolean => listPods(vars).some((pod) => pod.canHoldAddress);
  const nodesWithoutEndpointPod = cluster.nodes.filter((host) => !hasEndpointPod(host)).map(({ name }) => name);
  return {
    staticPods: ({ vars }: ClusterHost) => {
      const { endpoint, endpointPort, endpointMode } = buildEndpointVars(vars);
      return {
        endpoint,
        endpointPort,
        ...omitUndefined({ endpointMode, staticPods: getStaticPods(vars) }),
        ...(endpointMode === 'external' && { nodesWithoutEndpointPod }),
      };
    },
  };
}

export const staticPodsFeature: Feature = {
  effects: { staticPods: perNode },
  checks: [
    onEachHost(checkManifests, nodes),
    onEachHost(checkDuplicates, nodes),
    onEachHost(checkWorkerMounts, workers),
  ],
};
