import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { stringify } from 'yaml';
import { busyboxImage } from './layout.ts';

/** Small add-ons that run in the lab. Each has a ServiceAccount, a ConfigMap, a Service and a Deployment with one pod. */

export type SampleKind = 'chart' | 'manifest' | 'kustomization';

function render(name: string, text: string, image: string): string {
  const [metadata, labels] = [{ name }, { app: name }];
  const container = { name: 'main', image, command: ['sleep', 'infinity'] };
  const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 0, containers: [container] } };
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { text } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: { matchLabels: labels }, template } },
  ]
    .map((object) => stringify(object, { aliasDuplicateObjects: false }))
    .join('---\n');
}

/** Writes an add-on below `folder` and returns its settings. `text` ends up in its ConfigMap. */
export function writeSampleAddon(
  folder: string,
  name: string,
  kind: SampleKind,
  { text = 'one', image = busyboxImage } = {},
): object {
  const root = join(folder, name);
  const objects = render(name, kind === 'chart' ? '{{ .Values.text }}' : text, image);
  const files = {
    chart: { 'Chart.yaml': `apiVersion: v2\nname: ${name}\nversion: 1.0.0\n`, 'templates/objects.yaml': objects },
    manifest: { 'objects.yaml': objects },
    kustomization: { 'kustomization.yaml': 'resources: [objects.yaml]\n', 'objects.yaml': objects },
  }[kind];
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  }
  return { [kind]: root, ...(kind === 'chart' && { values: { text } }) };
}

const initializeNodes = `kubectl() { chroot /host kubectl --kubeconfig /etc/kubernetes/admin.conf "$@"; }
while sleep 2; do
  for node in $(kubectl get nodes -o jsonpath='{.items[?(@.spec.taints)].metadata.name}'); do
    kubectl patch node "$node" -p '{"spec":{"providerID":"stub://'"$node"'"}}'
    kubectl taint node "$node" node.cloudprovider.kubernetes.io/uninitialized-
  done
done`;

/** A stub of a cloud controller. It sets each Node's provider ID and removes its taint, with the kubectl of its host. */
export const stubCloudController = [
  {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: 'stub-cloud-controller', namespace: 'kube-system' },
    spec: {
      selector: { matchLabels: { app: 'stub-cloud-controller' } },
      template: {
        metadata: { labels: { app: 'stub-cloud-controller' } },
        spec: {
          hostNetwork: true,
          nodeSelector: { 'node-role.kubernetes.io/control-plane': '' },
          tolerations: [{ operator: 'Exists' }],
          terminationGracePeriodSeconds: 0,
          containers: [
            {
              name: 'main',
              image: busyboxImage,
              command: ['sh', '-c', initializeNodes],
              volumeMounts: [{ name: 'host', mountPath: '/host', readOnly: true }],
            },
          ],
          volumes: [{ name: 'host', hostPath: { path: '/' } }],
        },
      },
    },
  },
];
