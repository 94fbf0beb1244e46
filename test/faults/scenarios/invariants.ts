import { expect } from 'vitest';
import { expectVersion, kubectlIn, nodeStates } from '../../e2e/cluster.ts';
import { changed, ssh } from '../../e2e/site.ts';
import { hostsOf } from '../../lab/shape.ts';
import { callWorkload } from '../../lab/workload.ts';
import type { ClientResult } from '../api-client.ts';
import { awaitApplications } from './applications.ts';
import type { Cluster } from './cluster.ts';
import { expectConditions, isAboutCrashingPod } from './conditions.ts';

/** Prints the markers of unfinished operations, the temporary files, and the backends that haproxy has been told not to use. */
const listLeftovers = `ls -d /etc/kubernetes/konverge/*.unfinished /var/lib/konverge/*.unfinished /var/lib/konverge/patch.* \\
  /etc/kubernetes/*.yaml.* /var/lib/konverge/backup/* 2>/dev/null
grep -ls generateName /etc/kubernetes/manifests/*
find /etc /opt /usr/local -xdev -name '.*konverge*' ! -name '*.lock'
for socket in $(sed -n 's/^ *stats socket \\([^ ]*\\).*/\\1/p' /etc/haproxy/*.cfg 2>/dev/null); do
  [ ! -S "$socket" ] || echo 'show stat' | socat - "$socket" 2>/dev/null | cut -d, -f2,18 | grep -E 'MAINT|DRAIN'
done
:`;

export const createCanary = (cluster: Cluster): string =>
  cluster.kubectl('create secret generic test --from-literal=password=canary');

export function expectNoFailedRequest({ failed, requests }: ClientResult): void {
  expect(failed, 'failed requests').toEqual([]);
  expect(requests, 'requests').toBeGreaterThan(5);
}

/** What holds after every step. `site` comes last, because it would repair what the other checks look for. */
export function expectInvariants(cluster: Cluster): void {
  const { shape, version, cordoned } = cluster;
  const hosts = hostsOf(shape);
  const leftovers = hosts.flatMap((host) =>
    ssh(host, listLeftovers)
      .split('\n')
      .filter(Boolean)
      .map((line) => `${host}: ${line}`),
  );
  expect(leftovers, 'markers, temporary files and disabled backends').toEqual([]);

  expect(nodeStates(shape), 'Nodes').toEqual(
    hosts.toSorted().map((name) => `${name} ${name === cordoned ? 'Ready,SchedulingDisabled' : 'Ready'}`),
  );
  if (cluster.applications !== undefined) awaitApplications(cluster.applications);
  const placement = { from: hosts[0] ?? '', to: hosts.at(-1) ?? '', tolerateControlPlane: true };
  expect(callWorkload((args, input) => kubectlIn(shape, args, input), placement)).toBe(`Hello from ${placement.to}`);
  expectVersion(shape, version);
  expect(atob(cluster.kubectl('get secret test -o jsonpath={.data.password}')), 'the canary Secret').toBe('canary');

  const { etcd, findings } = cluster.status();
  if (cordoned !== undefined) expectConditions(cluster, cordoned, findings);
  expect(
    findings.filter((finding) => finding.severity === 'error' && !isAboutCrashingPod(finding)),
    'errors of status',
  ).toEqual([]);
  const members = (etcd?.members ?? []).map(({ name, healthy }) => `${name} ${healthy ? 'healthy' : 'unhealthy'}`);
  expect(members.toSorted(), 'etcd members').toEqual(shape.controlPlane.map((name) => `${name} healthy`).toSorted());

  expect(changed(cluster.run('site')), 'changes of site').toEqual([]);
}
