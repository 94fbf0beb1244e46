// Objects and releases in a real API server, and the vars of a cluster.

import * as k from 'konverge';
import { ensures, type Program, type Programs } from '../program.ts';

const kubeconfig = '/srv/fixtures/admin.conf';
const namespace = (): string => `${process.env['NAMESPACE']}`;
const kubectl = `kubectl --kubeconfig ${kubeconfig} -n "$NAMESPACE"`;
const release = (name: string) =>
  k.helmRelease(name, {
    kubeconfig,
    namespace: namespace(),
    chart: { path: '/srv/fixtures/chart' },
    values: { greeting: 'no' },
    wait: false,
  });
const inHelm = {
  needsApiServer: true,
  inspect: `${kubectl} get configmaps,secrets -o custom-columns=:.kind,:.metadata.name,:.data.greeting`,
} as const;

/** Loads the vars of a cluster of one node. */
const validates = (vars: string): Program => ({
  files: { '/srv/group_vars/all.yaml': `versions: { kubernetes: "1.34.3" }\n${vars}` },
  flags: ['--inventory', 'cluster-hosts.ts', '--validate'],
  role: ensures(() => k.directory('/srv/unused')),
  changesNothing: true,
});

export const kubernetes: Programs = {
  'manifest: untidy YAML': {
    needsApiServer: true,
    role: ensures(() =>
      k.manifest('settings', {
        kubeconfig,
        documents: `# comment\r
---\r
{ apiVersion: v1, kind: Namespace, metadata: { name: "${namespace()}" } }
---
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings, namespace: "${namespace()}" }
immutable: yes
data:
  first: &shared "0644"
  second: *shared
  text: |+
    é

`,
      }),
    ),
    inspect: `${kubectl} get configmap settings -o jsonpath='{.immutable} {.data} {.metadata.managedFields[*].manager}'`,
  },
  'helmRelease and helmReleaseAbsent: replace one release with another': {
    ...inHelm,
    role: ensures(() => [
      release('removed'),
      k.helmReleaseAbsent('removed', { kubeconfig, namespace: namespace() }),
      release('kept'),
    ]),
  },
  'helmRelease: no new revision after an update': { ...inHelm, previous: {}, role: ensures(() => release('kept')) },
  'vars: chart values with the key y': {
    ...validates('addons:\n  map: { chart: /srv/fixtures/chart, namespace: map, values: { x: 1, y: 2 } }\n'),
    brokenIn: '2bd74bb0',
  },
  'vars: ConfigMap data with the value off': {
    ...validates(
      'addons:\n  flags: { objects: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: flags, namespace: default }, data: { debug: off } }] }\n',
    ),
    brokenIn: '2bd74bb0',
  },
  'vars: an IPv6 upstream beside an IPv4 one': {
    ...validates('coredns: { upstreams: [192.0.2.53, "2001:db8::53"] }\n'),
    brokenIn: '2bd74bb0',
  },
};
