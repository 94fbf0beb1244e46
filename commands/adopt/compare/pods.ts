// Compares the manifests of the control plane, and kubeadm's stored configuration.

import { posix } from 'node:path';
import { z } from 'zod';
import { parseDuration } from '../../../kube/api/component-config.ts';
import { hostApiServer } from '../../../kube/control-plane/nodes.ts';
import { listStaticPods, staticPodManifestPath } from '../../../kube/control-plane/static-pod.ts';
import { fileComponents } from '../../../kube/kubeadm/component-files.ts';
import { parseQuantity } from '../../../kube/quantity.ts';
import { canonicalAddress, isPlainMap } from '../../../lib/internal.ts';
import { controlPlaneStateProbe } from '../../../roles/control-plane-config/internal.ts';
import { convertStoredConfig } from '../convert/endpoint.ts';
import { withKubeadmPaths } from '../kubespray.ts';
import { parseFields } from '../read/api.ts';
import { parseFlags } from '../read/survey.ts';
import { isApiDefault } from './api-defaults.ts';
import { type Field, flagFields, flatten, type Replacement } from './fields.ts';
import type { Subject } from './subject.ts';

const words = z.array(z.string()).default([]);
const named = z.looseObject({ name: z.string() });
const container = z.looseObject({
  command: words,
  args: words,
  volumeMounts: z.array(named.extend({ mountPath: z.string() })).default([]),
});
const podSchema = z.looseObject({
  spec: z.looseObject({ containers: z.tuple([container], z.unknown()), volumes: z.array(named).default([]) }),
});

/** Gives equal amounts, such as 1Gi and 1024Mi, the spelling that they have in `model`. */
export const withSpellingOf = (model: readonly Field[], fields: readonly Field[]): readonly Field[] =>
  fields.map(([key, value]) => {
    const amount = key.startsWith('resources.') ? parseQuantity(value) : undefined;
    const same = model.find(([name, text]) => name === key && amount !== undefined && parseQuantity(text) === amount);
    return same ?? [key, value];
  });

/**
 * Returns the fields of a Pod or a pod template. Those of its spec and of its first container have no prefix, as in
 * `resources.limits.memory`. A volume is named by its mount, as in `volumes./etc/ssl/certs.hostPath.path`.
 */
export function podFields(pod: unknown): readonly Field[] {
  const { spec, ...top } = podSchema.parse(pod);
  const { containers, volumes, ...podSettings } = spec;
  const [{ command, args, volumeMounts, ...containerSettings }, ...sidecars] = containers;
  const mounted = volumeMounts.map(({ name, ...mount }) => ({
    ...volumes.find((volume) => volume.name === name),
    ...mount,
    name: undefined,
  }));
  const unmounted = volumes.filter(({ name }) => !volumeMounts.some((mount) => mount.name === name));
  const line = [...command, ...args];
  const firstFlag = line.findIndex((word) => word.startsWith('-'));
  return [
    ...flatten({ ...top, ...podSettings, sidecars, volumes: [...mounted, ...unmounted] }),
    ...flatten({ ...containerSettings, command: firstFlag === -1 ? line : line.slice(0, firstFlag) }),
    ...flagFields(parseFlags(line)),
  ];
}

const manifestFields = (text: string): readonly Field[] =>
  podFields(parseFields(text)).filter((field) => !isApiDefault(field));

export async function comparePods({ host, settings, config, read }: Subject): Promise<readonly Replacement[]> {
  const probe = controlPlaneStateProbe(listStaticPods(settings), config, hostApiServer(host, settings), settings);
  const pods = (await read(host.name, probe))?.pods ?? [];
  return [...pods].flatMap(([id, { current, desired }]) => {
    if (current === '') return [];
    const before = manifestFields(withKubeadmPaths(host.survey, current));
    const after = withSpellingOf(before, manifestFields(desired));
    return { id, name: staticPodManifestPath(id), before, after };
  });
}

/** Gives v1beta3's map of flags the keys that v1beta4's list has, and a duration or an address one spelling. */
const storedFields = (text: string): readonly Field[] =>
  flatten(parseFields(text)).map(([key, value]) => [
    key.replace(/(\.extra(?:Args|Envs)\..+)\.value$/, '$1'),
    key.endsWith('ValidityPeriod') ? `${(parseDuration(value) ?? 0) / 3_600_000}h` : canonicalAddress(value),
  ]);

/** Lists the prefixes of the stored fields that a running pod already has, and that are compared in its manifest. */
function listAppliedFields({ host: { survey } }: Subject): readonly string[] {
  return (['apiServer', 'controllerManager', 'scheduler', 'etcd'] as const).flatMap((component) => {
    const manifest = parseFields(
      withKubeadmPaths(survey, survey.files.get(staticPodManifestPath(fileComponents[component])) ?? ''),
    );
    const section = component === 'etcd' ? 'etcd.local' : component;
    return (isPlainMap(manifest['spec']) ? podFields(manifest) : []).flatMap(([key]) => {
      const [, flag, variable, mount] = /^(?:--(.+)|env\.([^.]+).*|volumes\.(.+)\.hostPath\.path)$/.exec(key) ?? [];
      if (flag !== undefined) return `${section}.extraArgs.${flag}.`;
      if (variable !== undefined) return `${section}.extraEnvs.${variable}.`;
      return mount === undefined ? [] : `${section}.extraVolumes.${posix.normalize(mount)}.`;
    });
  });
}

/** Joins and upgrades generate the manifests from this ConfigMap, so it can hold settings that no pod has yet. */
export function compareStoredConfig(subject: Subject): Replacement {
  const { host, api, settings, config } = subject;
  const stored = withKubeadmPaths(host.survey, api.entry('kubeadm-config', 'ClusterConfiguration') ?? '');
  const applied = listAppliedFields(subject);
  const isPending = ([key]: Field): boolean => !applied.some((prefix) => `${key}.`.startsWith(prefix));
  return {
    id: 'kubeadm-config',
    name: 'the ConfigMap kubeadm-config',
    before: storedFields(stored).filter(isPending),
    after: storedFields(convertStoredConfig(stored, settings, config)).filter(isPending),
  };
}
