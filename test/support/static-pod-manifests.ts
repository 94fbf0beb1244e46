import { stringify } from 'yaml';

/** Returns a manifest with the fields of kube-vip's that konverge reads. */
export const kubeVipManifest = (env: Record<string, unknown> = {}, spec = {}, name = 'kube-vip') =>
  stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'kube-system' },
    spec: {
      hostNetwork: true,
      containers: [
        {
          name: 'kube-vip',
          image: 'registry.example/kube-vip:v1',
          env: Object.entries({ address: '10.0.0.9', ...env }).map(([key, value]) => ({ name: key, value })),
          securityContext: { capabilities: { add: ['NET_ADMIN', 'NET_RAW'] } },
          volumeMounts: [{ name: 'kubeconfig', mountPath: '/etc/kubernetes/admin.conf' }],
        },
      ],
      volumes: [{ name: 'kubeconfig', hostPath: { path: '/etc/kubernetes/admin.conf' } }],
      ...spec,
    },
  });

/** Returns the manifest of a pod without privileges or mounts. */
export const plainManifest = (name = 'agent', spec = {}) =>
  stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'kube-system' },
    spec: { containers: [{ name: 'main', image: 'registry.example/agent:v1' }], ...spec },
  });

/** Returns the output of `otherStaticPodsProbe`. */
export const otherPodsOutput = (manifests: Record<string, string>) =>
  Object.entries(manifests)
    .map(([name, text]) => `${Buffer.from(text).toString('base64')} /etc/kubernetes/manifests/${name}\n`)
    .join('');
