// kubeadm starts the new components from the configuration in the cluster, which can have more than the vars.

import { parseDocument } from 'yaml';
import { z } from 'zod';
import { apiObjectsProbe, systemObjectPath } from '../../kube/api/api-get.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { findRejectedGates, findRemovedFlags } from '../../kube/kubeadm/component-flags.ts';
import type { Diagnostic, Probe } from '../../lib/index.ts';
import { getAtPath, isPlainMap, problemIf } from '../../lib/internal.ts';

/** The document of each ConfigMap, by the ConfigMap's name. */
type StoredConfig = ReadonlyMap<string, unknown>;

const keys: Readonly<Record<string, string>> = {
  'kubeadm-config': 'ClusterConfiguration',
  'kubelet-config': 'kubelet',
  'kube-proxy': 'config.conf',
};

const configMapSchema = z.object({
  metadata: z.object({ name: z.string() }),
  data: z.record(z.string(), z.string()).default({}),
});

const paths = Object.keys(keys).map((name) => systemObjectPath('ConfigMap', name));

function parseConfigMap(object: unknown): readonly [string, unknown] {
  const { metadata, data } = configMapSchema.parse(object);
  return [metadata.name, parseDocument(data[keys[metadata.name] ?? ''] ?? '', { version: '1.1' }).toJS()];
}

export const storedConfigProbe = (api: ApiServer): Probe<StoredConfig> =>
  apiObjectsProbe('stored-components', api, paths, (objects) => new Map(objects.map(parseConfigMap)));

/** v1beta3 has a map, and v1beta4 a list. */
const flagsSchema = z
  .union([
    z
      .array(z.object({ name: z.string(), value: z.unknown() }))
      .transform((list) => list.map(({ name, value }) => [name, value] as const)),
    z.record(z.string(), z.unknown()).transform((map) => Object.entries(map)),
  ])
  .catch([]);

const components = [
  ['kube-apiserver', 'apiServer'],
  ['kube-controller-manager', 'controllerManager'],
  ['kube-scheduler', 'scheduler'],
] as const;

/** Finds the stored flags and feature gates with which a component of `version` would exit. */
export function checkStoredConfig(stored: StoredConfig, version: string): readonly Diagnostic[] {
  const report = (component: string, configMap: string, rejected: readonly string[]): readonly Diagnostic[] =>
    problemIf(rejected.length > 0, {
      message: `${component} ${version} would not start with ${rejected.join(', ')}, from the ConfigMap ${configMap}`,
      fix: `remove these settings from the vars, and with \`kubectl -n kube-system edit configmap ${configMap}\``,
    });
  const gatesOf = (configMap: string): readonly string[] => {
    const gates = getAtPath(stored.get(configMap), ['featureGates']);
    return findRejectedGates(isPlainMap(gates) ? { ...gates } : {}, version);
  };
  return [
    ...components.flatMap(([component, field]) => {
      const flags = flagsSchema.parse(getAtPath(stored.get('kubeadm-config'), [field, 'extraArgs']));
      const gates = flags.flatMap(([name, value]) =>
        name === 'feature-gates' ? findRejectedGates(String(value), version) : [],
      );
      const names = flags.map(([name]) => name);
      return report(component, 'kubeadm-config', [...findRemovedFlags(component, names, version), ...gates]);
    }),
    ...report('kubelet', 'kubelet-config', gatesOf('kubelet-config')),
    ...report('kube-proxy', 'kube-proxy', gatesOf('kube-proxy')),
  ];
}
