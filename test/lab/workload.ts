import { busyboxImage } from './layout.ts';

/** A workload that needs cluster DNS, Service rules and pod traffic between two nodes. */

export type Kubectl = (args: readonly string[], input?: string) => string;

export interface Placement {
  /** The names of the client's node and the server's node. */
  readonly from: string;
  readonly to: string;
  /** The Service's only IP family. */
  readonly family?: 'IPv4' | 'IPv6';
  /** Lets the pods run on tainted control-plane nodes. */
  readonly tolerateControlPlane?: boolean;
}

const pod = (name: string, nodeName: string, script: string, tolerateControlPlane: boolean): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: name } },
  spec: {
    // Unlike nodeName, this goes through the scheduler, which honors taints.
    nodeSelector: { 'kubernetes.io/hostname': nodeName },
    tolerations: tolerateControlPlane ? [{ key: 'node-role.kubernetes.io/control-plane', operator: 'Exists' }] : [],
    terminationGracePeriodSeconds: 0,
    containers: [
      {
        name,
        image: busyboxImage,
        command: ['sh', '-c', script],
        env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
      },
    ],
  },
});

const workload = ({ from, to, family = 'IPv4', tolerateControlPlane = false }: Placement): readonly object[] => [
  pod('web', to, 'echo "Hello from $NODE" > /tmp/index.html && exec httpd -f -p 8080 -h /tmp', tolerateControlPlane),
  pod('client', from, 'exec sleep infinity', tolerateControlPlane),
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ipFamilies: [family], ports: [{ port: 80, targetPort: 8080 }] },
  },
];

/** Returns what a pod gets when it calls a web server's Service by name: `Hello from NODE`. Deletes both pods afterwards. */
export function callWorkload(kubectl: Kubectl, placement: Placement): string {
  const objects = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: workload(placement) });
  kubectl(['apply', '-f', '-'], objects);
  try {
    kubectl(['wait', '--for=condition=Ready', '--timeout=180s', 'pod/web', 'pod/client']);
    // kube-proxy learns of the endpoint a moment after the pod is Ready.
    const request = 'for _ in $(seq 30); do wget -T 3 -q -O - http://web 2>/tmp/error && exit; sleep 1; done';
    return kubectl(['exec', 'client', '--', 'sh', '-c', `${request}; cat /tmp/error >&2; exit 1`]);
  } finally {
    kubectl(['delete', '-f', '-'], objects);
  }
}
