import { expect } from 'vitest';
import type { Finding } from '../../../cluster/core/status.ts';
import { kubectlIn } from '../../e2e/cluster.ts';
import { changed } from '../../e2e/site.ts';
import { busyboxImage } from '../../lab/layout.ts';
import type { Cluster } from './cluster.ts';

/** What other parties leave in a cluster over the years. None of it may stop a command. */

const apply = ({ shape }: Cluster, ...items: readonly object[]): string =>
  kubectlIn(shape, ['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));

const deployment = (namespace: string, name: string, replicas: number, script: string): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace, name },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: {
        terminationGracePeriodSeconds: 1,
        tolerations: [
          { key: 'node-role.kubernetes.io/control-plane', operator: 'Exists' },
          // By default, the pod of a node that is down is replaced only after five minutes.
          { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 10 },
        ],
        containers: [{ name, image: busyboxImage, command: ['sh', '-c', script] }],
      },
    },
  },
});

const crashing = 'vendor-agent';
const apiService = 'v1beta1.metrics.k8s.io';

/** Adds a crashing pod in kube-system, an unavailable APIService and a disruption budget, and cordons the Node. */
export function addConditions(cluster: Cluster, cordoned: string): void {
  cluster.kubectl(`cordon ${cordoned}`);
  apply(
    cluster,
    deployment('kube-system', crashing, 1, 'exit 1'),
    deployment('default', 'shop', 2, 'exec sleep infinity'),
    {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { name: 'shop' },
      spec: { minAvailable: 1, selector: { matchLabels: { app: 'shop' } } },
    },
    {
      apiVersion: 'apiregistration.k8s.io/v1',
      kind: 'APIService',
      metadata: { name: apiService },
      spec: {
        group: 'metrics.k8s.io',
        version: 'v1beta1',
        groupPriorityMinimum: 100,
        versionPriority: 100,
        insecureSkipTLSVerify: true,
        service: { namespace: 'kube-system', name: 'metrics-server' },
      },
    },
  );
  cluster.kubectl('rollout status --timeout=120s deployment/shop');
}

export function restartOtherPods(cluster: Cluster): void {
  cluster.kubectl(`-n kube-system delete pods -l app=${crashing}`);
  cluster.kubectl('rollout restart deployment/shop');
  cluster.kubectl('rollout status --timeout=120s deployment/shop');
}

export const isAboutCrashingPod = ({ message }: Finding): boolean => message.includes(crashing);

/** Expects that the workload under the budget is complete, and that `status` reports the other conditions. */
export function expectConditions(cluster: Cluster, cordoned: string, findings: readonly Finding[]): void {
  cluster.kubectl('rollout status --timeout=120s deployment/shop');
  for (const text of [crashing, `APIService ${apiService} is unavailable`, `Node ${cordoned} was cordoned manually`])
    expect(findings.map(({ message }) => message)).toContainEqual(expect.stringContaining(text));
}

const orphanedWebhook = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'MutatingWebhookConfiguration',
  metadata: { name: 'old-injector' },
  webhooks: [
    {
      name: 'inject.example.com',
      failurePolicy: 'Fail',
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      clientConfig: { service: { name: 'injector', namespace: 'gone' } },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    },
  ],
};

/** While a webhook without a Service rejects every pod, expects each command line to refuse within 30 s, and to name it. */
export function expectRefusalsForWebhook(cluster: Cluster, commandLines: readonly string[]): void {
  apply(cluster, orphanedWebhook);
  try {
    for (const line of commandLines) {
      const [command = '', ...args] = line.split(' ');
      const run = cluster.attempt(command, ...args);
      process.stdout.write(`${line}: exit ${run.code} after ${run.seconds.toFixed(1)} s\n`);
      expect(JSON.stringify(run.failures), `the failures of ${line}`).toContain('inject.example.com');
      expect([run.code, changed(run)], `the result of ${line}`).toEqual([2, []]);
      expect(run.seconds, `the duration of ${line}`).toBeLessThan(30);
    }
  } finally {
    cluster.kubectl(`delete mutatingwebhookconfiguration ${orphanedWebhook.metadata.name}`);
  }
}
