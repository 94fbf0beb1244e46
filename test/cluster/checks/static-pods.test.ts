import { expect, test } from 'vitest';
import { kubeVipManifest, plainManifest } from '../../support/static-pod-manifests.ts';
import { checkLayers } from './verdicts.ts';

const layer = (pods: Record<string, string | null>) => `staticPods: ${JSON.stringify(pods)}`;
const messages = (layers: Record<string, string>) => [
  ...new Set(checkLayers(layers).flatMap(({ path, message }) => (path[0] === 'staticPods' ? message : []))),
];

const withContainer = (fields: object) => plainManifest('a', { containers: [{ name: 'a', image: 'a', ...fields }] });

test.each([
  ['files/kube-vip.yaml', 'is not a manifest'],
  ['', 'has 0 YAML documents instead of one'],
  [`${plainManifest()}---\n${plainManifest('b')}`, 'has 2 YAML documents instead of one'],
  ['kind: Pod\n password: [sesame', expect.stringContaining('is not valid YAML')],
  ['apiVersion: apps/v1\nkind: DaemonSet', 'kind must be Pod'],
  [plainManifest('Agent'), 'metadata.name must consist of lower-case letters, digits, - and .'],
  [plainManifest('etcd'), 'kube-system/etcd is a pod of kubeadm'],
  [plainManifest('a', { containers: [] }), 'spec.containers must list a container'],
  [withContainer({ image: undefined }), 'spec.containers.0.image is missing, or is not a string'],
  [kubeVipManifest({ port: 6443 }), 'spec.containers.0.env.1.value must be a string, so quote it'],
  [withContainer({ volumeMounts: [{ name: 'data' }] }), 'spec.volumes lacks data'],
  [plainManifest('a', { serviceAccountName: 'a' }), expect.stringContaining('names an API object')],
  [plainManifest('a', { volumes: [{ name: 'a', secret: {} }] }), expect.stringContaining('names an API object')],
])('%j is refused', (manifest, message) => {
  const found = messages({ controlPlane: layer({ 'a.yaml': manifest }) });
  expect(found).toEqual([message]);
  expect(found.join()).not.toContain('sesame');
});

test("the files of kubeadm, one pod in two files, and a worker's mount of admin.conf are refused", () => {
  expect(messages({ all: layer({ 'etcd.yaml': plainManifest() }) })).toEqual(['kubeadm writes this file']);
  expect(messages({ all: layer({ a: plainManifest() }), wn01: layer({ b: plainManifest() }) })).toEqual([
    'a also has the static pod kube-system/agent',
  ]);
  expect(messages({ all: layer({ a: kubeVipManifest() }) })).toEqual([
    expect.stringContaining('a worker does not have'),
  ]);
  expect(() => messages({ all: layer({ '../a.yaml': plainManifest() }) })).toThrow('is not a plain file name');
});

test('hosts may have different pods, and null drops an inherited one', () => {
  const layers = { all: layer({ a: kubeVipManifest() }), mn02: layer({ a: kubeVipManifest({ port: '1' }) }) };
  expect(messages({ ...layers, workers: layer({ a: null }) })).toEqual([]);
});
