import { expect } from 'vitest';
import { busyboxImage } from '../lab/layout.ts';
import type { Kubectl } from '../lab/workload.ts';

/** A replicated web server, and a pod on every node that calls its Service by name. A drain leaves the clients running. */

export const namespace = 'shop';

const template = (name: string, script: string, container: object = {}) => ({
  selector: { matchLabels: { app: name } },
  template: {
    metadata: { labels: { app: name } },
    spec: {
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 6,
      tolerations: [{ key: 'node-role.kubernetes.io/control-plane', operator: 'Exists' }],
      containers: [{ name, image: busyboxImage, command: ['sh', '-c', script], ...container }],
    },
  },
});

// The limit allows for one lost DNS query, which the resolver repeats after five seconds.
const call = 'while sleep 1; do echo "$(wget -T 8 -q -O - http://web 2>&1) $(date +%T)"; done';

// The server outlives its endpoint, so that kube-proxy has time to drop it.
const server = template('web', 'echo ok >/tmp/index.html && exec httpd -f -p 8080 -h /tmp', {
  readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 3, timeoutSeconds: 3 },
});

const objects = [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
  { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec: { replicas: 3, ...server } },
  { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata: { name: 'client' }, spec: template('client', call) },
  {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'web' },
    spec: { selector: server.selector, minAvailable: 1 },
  },
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] },
  },
];

export function waitForService(kubectl: Kubectl): void {
  for (const workload of ['deployment/web', 'daemonset/client'])
    kubectl(['-n', namespace, 'rollout', 'status', '--timeout=240s', workload]);
}

export function deployService(kubectl: Kubectl): void {
  kubectl(['-n', namespace, 'apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }));
  waitForService(kubectl);
}

/** Returns one line for each call of each client since this time. */
export function readCalls(kubectl: Kubectl, since: Date): readonly string[] {
  const args = ['logs', '-l', 'app=client', '--prefix', '--tail=-1', `--since-time=${since.toISOString()}`];
  return kubectl(['-n', namespace, ...args])
    .split('\n')
    .filter(Boolean);
}

export const isFailedCall = (line: string): boolean => !/\] ok [\d:]+$/.test(line);

/** Runs an operation, and expects that the same clients have run all the time, and that none of their calls has failed. */
export async function withoutFailedCall(kubectl: Kubectl, title: string, operation: () => unknown): Promise<void> {
  const fields = 'jsonpath={.items[*].status.containerStatuses[*].containerID}';
  const listClients = (): string => kubectl(['-n', namespace, 'get', 'pods', '-l', 'app=client', '-o', fields]);
  const [clients, since] = [listClients(), new Date()];
  await operation();
  const calls = readCalls(kubectl, since);
  process.stdout.write(
    `${title}: ${calls.filter(isFailedCall).length} of ${calls.length} calls of the Service failed\n`,
  );
  expect([calls.filter(isFailedCall), listClients()]).toEqual([[], clients]);
  expect(calls.length).toBeGreaterThan(20);
}
