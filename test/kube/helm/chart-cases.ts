// Small charts, each for one thing that helm does. `npm test` compares them with Helm 4, test/faults with Helm 3.

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { localChart } from '../../../kube/helm/chart.ts';
import { secret } from '../../../lib/core/secret.ts';
import type { ApiServer, HelmMajor } from '../../support/api-server.ts';
import { serve } from '../../support/file-server.ts';
import { crdPath, failureOf, sampleRelease, startRegistry } from '../../support/helm.ts';
import { type Comparison, expectSameAsHelm, type ServerPair } from '../../support/helm-differential.ts';
import { tempDir } from '../../support/resource-harness.ts';

type ChartCase = (servers: ServerPair, major: HelmMajor) => Promise<void>;

const counter = '{ apiVersion: v1, kind: ConfigMap, metadata: { name: counter }, data: { n: "{{ .Values.count }}" } }';

async function writeChart(name: string, templates: readonly string[], crds: readonly object[] = []) {
  const path = join(await tempDir(), name);
  const files = {
    'Chart.yaml': `{ apiVersion: v2, name: ${name}, version: 1.0.0 }`,
    ...Object.fromEntries([counter, ...templates].map((text, i) => [`templates/${i}.yaml`, `# ${i}\n${text}\n`])),
    ...Object.fromEntries(crds.map((object, i) => [`crds/${i}.yaml`, toBlock(object)])),
  };
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(path, file)), { recursive: true });
    writeFileSync(join(path, file), text);
  }
  return { name, chart: { path }, helmArgs: [path], values: ['{ count: 1 }', '{ count: 2 }'] } satisfies Comparison;
}

const toBlock = (object: object): string =>
  Object.entries(object)
    .map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`)
    .join('');

const crd = (group: string, description = 'from the chart') => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `things.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { kind: 'Thing', plural: 'things' },
    versions: [
      { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object', description } } },
    ],
  },
});

async function createCrd(api: ApiServer, object: ReturnType<typeof crd>): Promise<void> {
  await api.call('POST', crdPath(''), object);
  await api.kubectl(['wait', '--for=condition=established', `crd/${object.metadata.name}`]);
}

const deployment = (container: string): string => `apiVersion: apps/v1
kind: Deployment
metadata: { name: app }
spec:
  selector: { matchLabels: { app: a } }
  template:
    metadata: { labels: { app: a } }
    spec:
      automountServiceAccountToken: false
      containers: [{ name: app, image: "app:{{ .Values.count }}", ${container} }]`;

/** Helm 4 fails on duplicate keys and on the CRDs of others, unless it applies as Helm 3 does. */
const clientSide = (comparison: Comparison, major: HelmMajor): Comparison => ({
  ...comparison,
  helmArgs: [...comparison.helmArgs, ...(major === 4 ? ['--server-side=false'] : [])],
});

const values: ChartCase = async (servers, major) => {
  const template = `{ apiVersion: v1, kind: ConfigMap, metadata: { name: all }, data: { json: {{ toJson .Values | quote }}, big: "{{ .Values.big }}" } }`;
  const yaml = `{ count: 1, quoted: 'no', off_: false, big: 10000000, half: 0.5, none: null, mode: '0644', list: [1, a, {}], text: "a\\nb é", 'a.b': 1 }`;
  await expectSameAsHelm(servers, major, {
    ...(await writeChart('values', [template])),
    values: [yaml, '{ count: 2 }'],
  });
};

const lookup: ChartCase = async (servers, major) => {
  const template = `{{- $live := lookup "v1" "Secret" .Release.Namespace "lookup" }}
apiVersion: v1
kind: Secret
metadata: { name: lookup }
data:
  password: {{ dig "data" "password" (b64enc "first") $live }}
stringData:
  user: admin
{{- if .Values.hook }}
---
{ apiVersion: v1, kind: Pod, metadata: { name: hook, annotations: { helm.sh/hook: pre-upgrade } }, spec: { containers: [{ name: a, image: a }] } }
{{- end }}`;
  const comparison = await writeChart('lookup', [template]);
  const release = sampleRelease(servers.konverge, 'lookup', major, { chart: comparison.chart, values: { count: 2 } });
  const rotate = (api: ApiServer, password: string) =>
    api.call('PATCH', `${release.path('secrets')}?fieldManager=kubectl-patch`, { stringData: { password } });
  const [, repair] = await expectSameAsHelm(servers, major, { ...comparison, edit: (api) => rotate(api, 'second') });
  expect(repair).toEqual(['keep the new value of Secret lookup/lookup data.password']);

  // The new password also survives the repair of another key, a deletion and a rollback.
  const expected = (password: string) => ({ password: btoa(password), user: btoa('admin') });
  await release.edit('secrets', { stringData: { password: 'third', user: 'other' } });
  await release.apply();
  expect(await release.get('secrets', 'data')).toEqual(expected('third'));
  await servers.konverge.call('DELETE', release.path('secrets'));
  await release.apply();
  expect(await release.get('secrets', 'data')).toEqual(expected('third'));
  await rotate(servers.konverge, 'fourth');
  const error = await failureOf(release.apply({ values: { count: 3, hook: true }, timeout: 1 }));
  expect([error.message, await release.get('secrets', 'data')]).toEqual([
    expect.stringContaining('rolled back'),
    expected('fourth'),
  ]);
  await servers.konverge.call('DELETE', '/api/v1/namespaces/lookup/pods/hook');
  await rotate(servers.helm, 'fourth');
};

const apiVersions: ChartCase = async (servers, major) => {
  const template = `{{- range list "other.test/v1" "other.test/v1/Thing" "own.test/v1" }}
{{- if not ($.Capabilities.APIVersions.Has .) }}{{ fail (print "missing " .) }}{{ end }}
{{- end }}
{ apiVersion: own.test/v1, kind: Thing, metadata: { name: a } }`;
  const comparison = await writeChart('apis', [template], [crd('unused.test'), crd('own.test')]);
  // Helm 4 may read the discovery before it lists the chart's own CRD, so its server gets that CRD first.
  await createCrd(servers.helm, crd('own.test'));
  await expectSameAsHelm(servers, major, { ...comparison, prepare: (api) => createCrd(api, crd('other.test')) });
};

const crdOwners: ChartCase = async (servers, major) => {
  const comparison = await writeChart('owners', [], [crd('theirs.test'), crd('ours.test')]);
  const prepare = (api: ApiServer) => createCrd(api, crd('theirs.test', 'newer'));
  const [install] = await expectSameAsHelm(servers, major, { ...clientSide(comparison, major), prepare });
  expect(install).toContain('keep CustomResourceDefinition things.theirs.test, which this release did not create');
  // Nor does another release change the CRD that this one created.
  await expectSameAsHelm(
    servers,
    major,
    clientSide(await writeChart('second', [], [crd('ours.test', 'older')]), major),
  );
  const removal = (name: string) => sampleRelease(servers.konverge, name, major).remove({ deleteCrds: true }, true);
  expect(
    [...(await removal('owners')), ...(await removal('second'))].filter((line) => line.includes('things')),
  ).toEqual(['delete CustomResourceDefinition things.ours.test']);
};

const duplicateKeys: ChartCase = async (servers, major) => {
  const comparison = await writeChart('twice', [deployment('env: [{ name: A, value: a }, { name: A, value: b }]')]);
  await expectSameAsHelm(servers, major, {
    ...clientSide(comparison, major),
    edit: (api) => api.call('DELETE', '/apis/apps/v1/namespaces/twice/deployments/app'),
  });
};

const hooks: ChartCase = async (servers, major) => {
  const hook = (event: string) =>
    `{ apiVersion: v1, kind: ConfigMap, metadata: { name: ${event}, annotations: { helm.sh/hook: ${event} } }, data: { revision: "{{ .Release.Revision }}" } }`;
  const events = ['pre-install', 'post-install', 'pre-upgrade', 'post-upgrade', 'test'];
  await expectSameAsHelm(servers, major, await writeChart('hooks', events.map(hook)));
};

const registryInIndex: ChartCase = async (servers, major) => {
  const comparison = await writeChart('indexed', []);
  const archive = join(await tempDir(), 'indexed.tgz');
  writeFileSync(archive, await localChart('indexed', comparison.chart.path).archive());
  const registry = `oci://${await startRegistry()}/charts`;
  await servers.helm.helm(['push', archive, registry, '--plain-http'], major);
  const entry = { apiVersion: 'v2', name: 'indexed', version: '1.0.0', urls: [`${registry}/indexed:1.0.0`] };
  const body = Buffer.from(JSON.stringify({ apiVersion: 'v1', entries: { indexed: [entry] } }));
  const { url } = await serve({ '/index.yaml': { body, login: 'ada:hunter2' } });
  await servers.helm.helm(['repo', 'add', 'private', url, '--username=ada', '--password=hunter2'], major);
  const login = { username: 'ada', password: secret('hunter2') };
  await expectSameAsHelm(servers, major, {
    ...comparison,
    chart: { repository: url, name: 'indexed', version: '1.0.0', plainHttp: true, ...login },
    helmArgs: ['private/indexed', '--version=1.0.0', '--plain-http'],
  });
};

const removedFields: ChartCase = async ({ konverge: api }, major) => {
  const service = `{ apiVersion: v1, kind: Service, metadata: { name: removed }, spec: { selector: { app: a }, ports: [{ port: 80 }] } }`;
  const container = 'securityContext: { allowPrivilegeEscalation: false, runAsUser: 0, privileged: false }, tty: false';
  const { chart } = await writeChart('removed', [service, deployment(container)]);
  const release = sampleRelease(api, 'removed', major, { chart, values: { count: 1 } });
  await release.apply();
  await release.edit('services', { spec: { selector: { track: 'canary' } } });
  const spec = { automountServiceAccountToken: null, containers: [{ name: 'app', image: 'app:1' }] };
  const path = '/apis/apps/v1/namespaces/removed/deployments/app?fieldManager=kubectl-edit';
  await api.call('PATCH', path, { spec: { template: { spec } } });
  const fields = (await release.ensure()).map((line) => line.split(' ')[2]?.split('.').at(-1));
  expect(fields).toEqual(['selector', 'automountServiceAccountToken', 'allowPrivilegeEscalation', 'runAsUser']);
  expect([await release.get('services', 'spec', 'selector'), await release.ensure()]).toEqual([{ app: 'a' }, []]);
};

/** Only for Helm 3, because Helm 4 does not wait for the address. */
export const pendingLoadBalancer: ChartCase = async ({ konverge: api }, major) => {
  const service = `{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { type: LoadBalancer, ports: [{ port: 80 }] } }`;
  const { chart } = await writeChart('pending', [service]);
  const error = await failureOf(sampleRelease(api, 'pending', major).apply({ chart, wait: true, timeout: 2 }));
  expect(error.message).toMatch(/Service pending\/web has no load-balancer address.*metallb/);
};

/** The last one changes only konverge's server. */
export const chartCases: readonly (readonly [string, ChartCase])[] = [
  ['reads values as helm does', values],
  ['keeps a value that the chart looks up', lookup],
  ["renders with the cluster's API versions and those of crds/", apiVersions],
  ['leaves the CRDs of other owners', crdOwners],
  ['installs and restores an object with a duplicate list key', duplicateKeys],
  ['runs hooks', hooks],
  ['follows an oci:// entry in the index of a repository with a login', registryInIndex],
  ['restores a removed false or 0, and a changed selector', removedFields],
];
