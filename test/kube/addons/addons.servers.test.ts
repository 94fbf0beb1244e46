/* evidence
needs: no lab
covers: [cluster/features/addons, kube/addons, kube/helm, kube/manifests]
proves:
  Add-ons: API server
*/

import { createHash } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { asRecord } from '../../../kube/manifests/kube-object.ts';
import { getAtPath } from '../../../lib/core/objects.ts';
import { type AddonProject, addonHost } from '../../support/addon-host.ts';
import { type ApiServer, startApiServer } from '../../support/api-server.ts';
import { serve } from '../../support/file-server.ts';

// The steps of add-ons against a real API server. test/faults/addons.lab.test.ts runs them on a cluster.

let api: ApiServer;
beforeAll(async () => {
  api = await startApiServer();
});
afterAll(() => api.stop());

const object = (kind: string, name: string, fields: object = {}, apiVersion = 'v1') => ({
  apiVersion,
  kind,
  metadata: { name },
  ...fields,
});
const yaml = (...objects: readonly object[]): string => objects.map((item) => JSON.stringify(item)).join('\n---\n');
const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const get = async (path: string, ...fields: string[]) => getAtPath(await api.call('GET', path), fields);

const widgets = object(
  'CustomResourceDefinition',
  'widgets.example.com',
  {
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { kind: 'Widget', plural: 'widgets' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
    },
  },
  'apiextensions.k8s.io/v1',
);
const claim = object('PersistentVolumeClaim', 'data', {
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
});

test('manifests are predicted, installed in order, pruned and removed without their data', async () => {
  const host = await addonHost(api);
  const project = (...more: readonly object[]): AddonProject => ({
    addons: `
  user:
    after: [base]
    namespace: shop
    objects:
      - { apiVersion: example.com/v1, kind: Widget, metadata: { name: one } }
      - { apiVersion: v1, kind: ConfigMap, metadata: { name: token }, data: { token: !env TOKEN } }
  base: { manifest: base, namespace: shop }`,
    files: { '/base/a.yaml': yaml(widgets, claim), '/base/b.yml': yaml(...more), '/base/README': 'not YAML: [' },
    env: { TOKEN: more.length === 0 ? 'new' : 'old' },
  });
  const initial = project(object('Secret', 'key', { stringData: { key: 'in-a-manifest' } }));
  const predicted = await host.run(initial, 'site', true);
  expect(predicted.lines).toContain('create Widget shop/one');
  const installed = await host.run(initial, 'site');
  expect(predicted.names).toEqual(expect.arrayContaining([...installed.names]));
  expect(await get('/api/v1/namespaces/shop/configmaps/token', 'data')).toEqual({ token: 'old' });

  const updated = await host.run(project(), 'site');
  expect(updated.changes.flatMap(({ changes }) => changes)).toEqual([
    { path: 'delete Secret shop/key' },
    { path: 'ConfigMap shop/token data.token differs' },
  ]);
  expect(await get('/api/v1/namespaces/shop/secrets/key')).toBeUndefined();

  await api.call('DELETE', '/apis/example.com/v1/widgets/one');
  const { findings } = await host.status({ addons: { user: { objects: [] }, next: { objects: [] } } });
  expect(findings.map(({ severity, message }) => [severity, message.split(' ')[1]])).toEqual([
    ['error', 'user'],
    ['error', 'next'],
    ['note', 'base'],
  ]);

  const remove = (...data: readonly string[]) => ({ state: 'absent', delete: data });
  await expect(host.run({ addons: { base: remove('namespace') } }, 'site')).rejects.toThrow(/add-on user also uses/);
  await expect(host.run({ addons: { base: remove('namespace'), user: remove() } }, 'site')).rejects.toThrow(
    /PersistentVolumeClaims: data/,
  );
  const removed = await host.run({ addons: { base: remove('crds'), user: remove() } }, 'site');
  expect(removed.names).toEqual(['delete objects of base', 'delete record of base']);
  expect(await get('/api/v1/namespaces/shop/persistentvolumeclaims/data', 'kind')).toBe('PersistentVolumeClaim');
  expect(await get('/api/v1/namespaces/shop', 'status', 'phase')).toBe('Active');
  expect(await get('/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.example.com')).toBeUndefined();
});

test('a renamed Ingress is deleted before its successor is applied', async () => {
  const host = await addonHost(api);
  const ingress = (name: string) =>
    object(
      'Ingress',
      name,
      { spec: { defaultBackend: { service: { name: 'a', port: { number: 80 } } } } },
      'networking.k8s.io/v1',
    );
  const project = (name: string) => ({ addons: { web: { objects: [ingress(name), object('ConfigMap', name)] } } });
  await host.run(project('old'), 'site');
  const predicted = await host.run(project('new'), 'site', true);
  const { lines } = await host.run(project('new'), 'site');
  expect(lines.slice(1).join()).toMatch(/^delete Ingress \S*old,.*Ingress \S*new.*,delete ConfigMap \S*old$/);
  expect([predicted.lines, (await host.run(project('new'), 'site')).lines]).toEqual([lines, []]);
  await host.run({ addons: { web: { state: 'absent' } } }, 'site');
});

test('a new namespace moves the namespaced objects, and keeps the cluster-scoped ones', async () => {
  const host = await addonHost(api);
  const spec = { ...asRecord(getAtPath(widgets, ['spec'])), names: { kind: 'Gadget', plural: 'gadgets' } };
  const crd = { ...widgets, metadata: { name: 'gadgets.example.com' }, spec };
  const objects = [crd, object('Gadget', 'one', {}, 'example.com/v1'), object('ConfigMap', 'moved')];
  const uid = () => get('/apis/example.com/v1/gadgets/one', 'metadata', 'uid');
  await host.run({ addons: { moving: { objects } } }, 'site');
  const before = await uid();
  await host.run({ addons: { moving: { objects, namespace: 'elsewhere' } } }, 'site');
  expect([typeof before, await uid()]).toEqual(['string', before]);
  expect(await get('/api/v1/namespaces/default/configmaps/moved')).toBeUndefined();
});

test('site keeps the installed version of a preset, and upgrade moves it', async () => {
  const host = await addonHost(api);
  const text = (version: string): string => yaml(object('ConfigMap', 'dns', { data: { version } }));
  const pathOf = (version: string) =>
    `/kubernetes/kubernetes/v${version}/cluster/addons/dns/nodelocaldns/nodelocaldns.yaml`;
  const { url } = await serve(
    Object.fromEntries(['1.30.0', '1.34.1'].map((v) => [pathOf(v), { body: Buffer.from(text(v)) }])),
  );
  const images = { imageRepository: 'mirror.test', calicoImages: 'mirror.test' };
  const rewrite = { 'https://raw.githubusercontent.com': url };
  const vars = { mirror: { kubernetesPackages: url, releases: url, calicoManifests: url, ...images, rewrite } };
  await host.run({ addons: { 'nodelocal-dns': { version: '1.30.0', sha256: sha256(text('1.30.0')) } }, vars }, 'site');
  const project = { addons: { 'nodelocal-dns': { sha256: sha256(text('1.34.1')) } }, vars };
  const kept = await host.run(project, 'site');
  expect(kept).toMatchObject({ names: [], notes: [expect.stringContaining('keeping nodelocal-dns 1.30.0')] });
  await host.run(project, 'upgrade');
  expect(await get('/api/v1/namespaces/default/configmaps/dns', 'data')).toEqual({ version: '1.34.1' });
});

test('a kustomization with a base outside its folder is rendered, and its workload is awaited', async () => {
  const host = await addonHost(api);
  const template = { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'web', image: 'web' }] } };
  const files = {
    '/base/kustomization.yaml': 'resources: [web.yaml]',
    '/base/web.yaml': yaml(
      object('Deployment', 'web', { spec: { selector: { matchLabels: { a: 'b' } }, template } }, 'apps/v1'),
    ),
    '/overlays/prod/kustomization.yaml': 'namePrefix: prod-\nresources: [../../base]',
  };
  const project = {
    addons: { web: { kustomization: 'overlays/prod', timeout: 1 } },
    files,
    vars: { verify: { seconds: 1 } },
  };
  await api.call('POST', '/api/v1/namespaces/default/pods', { metadata: { name: 'prod-web-1' }, spec: template.spec });
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'no nodes' }];
  await api.call('PATCH', '/api/v1/namespaces/default/pods/prod-web-1/status', { status: { conditions } });
  await expect(host.run(project, 'site')).rejects.toMatchObject({
    code: 'TimedOut',
    details: { said: 'prod-web-1: no nodes' },
  });
  await expect(host.run(project, 'verify')).rejects.toMatchObject({
    message: expect.stringContaining('Deployment prod-web is not ready'),
    details: { said: 'prod-web-1: no nodes' },
  });
  const status = { observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 };
  await api.call('PATCH', '/apis/apps/v1/namespaces/default/deployments/prod-web/status', { status });
  expect((await host.run(project, 'site')).names).toEqual([]);
});

test('a chart becomes a release, which is removed without its source', async () => {
  const host = await addonHost(api);
  const files = {
    '/app/Chart.yaml': 'apiVersion: v2\nname: app\nversion: 1.0.0',
    '/app/templates/a.yaml': yaml(object('ConfigMap', 'app', { data: { text: '{{ .Values.text }}' } })),
  };
  const project = (settings: object = {}) => ({
    addons: { app: { chart: 'app', values: { text: 'hi' }, ...settings } },
    files,
  });
  await host.run(project(), 'site');
  expect(await get('/api/v1/namespaces/app/configmaps/app', 'data')).toEqual({ text: 'hi' });
  await expect(host.run(project({ namespace: 'other' }), 'site')).rejects.toMatchObject({ code: 'Refused' });
  await api.call('PATCH', '/api/v1/namespaces/app/configmaps/app', { data: { text: 'edited' } });
  expect((await host.run(project(), 'verify')).notes).toEqual([
    // The earlier tests have left these on the API server.
    ...['moving', 'nodelocal-dns', 'web'].map((name) =>
      expect.stringContaining(`${name} is installed, but the vars do not list it`),
    ),
    expect.stringContaining('ConfigMap app/app'),
  ]);
  await host.run({ addons: { app: { state: 'absent' } } }, 'site');
  expect(await get('/api/v1/namespaces/app/configmaps/app')).toBeUndefined();
  await expect(host.run(project(), 'verify')).rejects.toThrow(/app is not installed/);
});
