import { z } from 'zod';
import { type ClusterSettings, clusterShape } from '../../kube/kubeadm/settings.ts';

const schema = z.strictObject(clusterShape);

/** Returns the settings of a small cluster, with the schema's defaults. */
export function clusterSettings(overrides: Partial<z.input<typeof schema>> = {}): ClusterSettings {
  return schema.parse(clusterInput(overrides));
}

export function clusterInput(overrides: Partial<z.input<typeof schema>> = {}): z.input<typeof schema> {
  return {
    version: '1.29.6',
    endpoint: 'k8s-api.example',
    vip: '10.0.0.240',
    podSubnet: '10.244.0.0/16',
    serviceSubnet: '10.96.0.0/12',
    ...overrides,
  };
}

export const controlPlanes = [
  { name: 'mn01', address: '10.0.0.11' },
  { name: 'mn02', address: '10.0.0.22' },
  { name: 'mn03', address: '10.0.0.33' },
] as const;
