/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [kube/drain, playbooks/upgrade.ts, roles/node-drained]
proves:
  Drains side by side: cluster with stubs
*/

import { afterAll, expect, it } from 'vitest';
import { expectVersion, kubectlIn, nodeStates, resetHosts, run } from '../e2e/cluster.ts';
import { lab, ssh } from '../e2e/site.ts';
import { busyboxImage, kubernetes, versionArgs } from '../lab/layout.ts';
import { hostsOf, type Shape } from '../lab/shape.ts';

/** Upgrades four workers in one batch. Each has one replica of a Deployment that may lose two, and that cannot move. */

const controlPlane = 'en80';
const cluster: Shape = {
  controlPlane: [controlPlane],
  workers: ['en81', 'en82', 'en83', 'en84'],
  vars: { drain: { batch: 4, workloadSeconds: 900, useMaxUnavailable: true } },
};

const selector = { matchLabels: { app: 'web' } };
const onePerNode = { labelSelector: selector, topologyKey: 'kubernetes.io/hostname' };
const deployment = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    replicas: 4,
    selector,
    strategy: { rollingUpdate: { maxUnavailable: '50%' } },
    template: {
      metadata: { labels: selector.matchLabels },
      spec: {
        affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [onePerNode] } },
        terminationGracePeriodSeconds: 1,
        containers: [{ name: 'web', image: busyboxImage, command: ['sleep', 'infinity'] }],
      },
    },
  },
};

/** Returns every Ready count that the Deployment has had during the operation. */
function watchReadyReplicas(operation: () => unknown): readonly number[] {
  const watch = `kubectl --kubeconfig /etc/kubernetes/admin.conf get deployment web -w -o jsonpath='ready={.status.readyReplicas}{"\\n"}'`;
  // The watch ends when the API server restarts.
  const script = `while sleep 0.5; do ${watch}; done >/run/ready.log`;
  ssh(controlPlane, 'cat >/run/ready.sh; systemd-run --quiet --collect --unit=ready sh /run/ready.sh; sleep 2', script);
  operation();

  const log = ssh(controlPlane, 'systemctl stop ready; cat /run/ready.log');
  return log.split('\n').map((line) => Number(line.replace('ready=', '')));
}

afterAll(() => void lab('stop', ...hostsOf(cluster)));

it('site builds the cluster, and each worker runs one replica', () => {
  resetHosts(cluster);
  run(cluster, 'site', ...versionArgs(kubernetes.previousPatch));

  kubectlIn(cluster, ['apply', '-f', '-'], JSON.stringify(deployment));
  const allReady = '--for=jsonpath={.status.readyReplicas}=4';
  expect(kubectlIn(cluster, ['wait', '--timeout=180s', allReady, 'deployment/web'])).toContain('condition met');
});

it('upgrade drains two workers at once, and never a third', () => {
  const counts = watchReadyReplicas(() => run(cluster, 'upgrade'));

  expect([counts[0], Math.min(...counts), counts.at(-1)]).toEqual([4, 2, 4]);
  expect(nodeStates(cluster)).toEqual(hostsOf(cluster).map((name) => `${name} Ready`));
  expectVersion(cluster, kubernetes.default);
});
