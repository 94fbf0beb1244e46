import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { calicoObjects, type KubernetesObject } from '../../../kube/calico/objects.ts';
import { type CalicoVars, calicoVars } from '../../../kube/calico/vars.ts';
import { parseDocuments } from '../../../kube/manifests/cluster-manifest.ts';
import { calico, calicoTypha } from '../../../kube/releases/checksums/calico.ts';
import { getAtPath } from '../../../lib/core/objects.ts';
import { labManifest } from '../../support/calico-manifest.ts';
import { describeUpstream, readUpstream } from '../../support/upstream.ts';

const given = calicoVars.parse({
  source: { urls: ['https://example.invalid/calico.yaml'], sha256: '0'.repeat(64) },
  version: labManifest.version,
  imageRegistry: 'registry.example:5000/calico',
  podSubnet: '10.244.0.0/16',
  mode: 'CrossSubnet',
  typhaReplicas: 3,
  mtu: undefined,
  autodetection: 'kubernetes-internal-ip',
  hostPlugins: [],
});
const settings: CalicoVars = { ...given, variant: 'typha', encapsulation: 'ipip' };

const objectName = (object: KubernetesObject) => `${object.kind} ${object.metadata.name}`;
const toYaml = (objects: readonly KubernetesObject[], name: string): string =>
  stringify(objects.filter((item) => objectName(item) === name));
const listImages = (text: string): readonly string[] => text.match(/(?<=^[ -]*image: )\S+$/gm) ?? [];

/** The tests that every manifest must pass. */
function manifestTests(version: string, hasTypha: boolean, read: () => string): void {
  let manifest = '';
  let documents: readonly unknown[] = [];
  // A second parse, which calicoObjects never receives and so cannot modify.
  let original: readonly unknown[] = [];
  beforeAll(() => {
    manifest = read();
    documents = [...parseDocuments(manifest)];
    original = [...parseDocuments(manifest)];
  });
  const edited = (overrides: Partial<CalicoVars> = {}) =>
    calicoObjects(documents, { ...settings, version, ...overrides });
  const node = (overrides: Partial<CalicoVars> = {}) => toYaml(edited(overrides), 'DaemonSet calico-node');
  const config = (overrides: Partial<CalicoVars> = {}) => toYaml(edited(overrides), 'ConfigMap calico-config');

  test('keeps every object, in the same order', () => {
    expect(edited()).toHaveLength(manifest.match(/^kind: /gm)?.length ?? -1);
    expect(original).toMatchObject(edited().map(({ kind, metadata }) => ({ kind, metadata })));
  });

  test('changes only the objects that the settings concern', () => {
    const imageRegistry = listImages(manifest)[0]?.replace(/\/[^/]+$/, '') ?? '';
    const changed = edited({ imageRegistry, mtu: 1400 }).filter((item, i) => !isDeepStrictEqual(item, original[i]));
    const typha = hasTypha ? ['Deployment calico-typha'] : [];
    expect(changed.map(objectName)).toEqual(['ConfigMap calico-config', 'DaemonSet calico-node', ...typha]);
  });

  test('takes every image from the configured registry', () => {
    const images = listImages(stringify(edited().filter(({ kind }) => kind !== 'CustomResourceDefinition')));
    const names = ['cni', 'node', 'kube-controllers', ...(hasTypha ? ['typha'] : [])];
    expect(new Set(images)).toEqual(new Set(names.map((name) => `registry.example:5000/calico/${name}:v${version}`)));
    expect(images).toHaveLength(listImages(manifest).length);
  });

  test('sets the replicas of Typha only', () => {
    expect(toYaml(edited(), 'Deployment calico-typha').includes('replicas: 3')).toBe(hasTypha);
    expect(toYaml(edited(), 'Deployment calico-kube-controllers')).toContain('replicas: 1');
  });

  test('configures IPIP, with BIRD', () => {
    const text = node();
    for (const [name, value] of [
      ['CALICO_IPV4POOL_CIDR', '10.244.0.0/16'],
      ['CALICO_IPV4POOL_IPIP', 'CrossSubnet'],
      ['CALICO_IPV4POOL_VXLAN', 'Never'],
      ['IP_AUTODETECTION_METHOD', 'kubernetes-internal-ip'],
    ]) {
      expect(text.match(new RegExp(`- name: ${name}\\n.*`, 'g'))).toEqual([expect.stringContaining(`value: ${value}`)]);
    }
    expect(text).toContain('-bird-ready');
    expect(config()).toContain('calico_backend: bird');
  });

  test.each([
    ['cidr=10.0.0.0/8', 'kubernetes-internal-ip'],
    ['interface=eth1', 'interface=eth1'],
  ])('configures dual stack with the autodetection %s', (autodetection, method) => {
    const dualStack = { podSubnet: '10.244.0.0/16,fd00:10:244::/56', autodetection };
    const text = node(dualStack);
    for (const [name, value] of [
      ['CALICO_IPV4POOL_CIDR', '10.244.0.0/16'],
      ['CALICO_IPV6POOL_CIDR', 'fd00:10:244::/56'],
      ['CALICO_IPV6POOL_VXLAN', 'CrossSubnet'],
      ['FELIX_IPV6SUPPORT', '"true"'],
      ['IP6', 'autodetect'],
      ['IP6_AUTODETECTION_METHOD', method],
    ]) {
      expect(text.match(new RegExp(`(?<=- name: ${name}\\n +value: ).*`, 'g'))).toEqual([value]);
    }
    const template = String(getAtPath(parse(config(dualStack)), [0, 'data', 'cni_network_config']));
    const ipam = getAtPath(JSON.parse(template.replace('__CNI_MTU__', '0')), ['plugins', 0, 'ipam']);
    expect(ipam).toEqual({ type: 'calico-ipam', assign_ipv4: 'true', assign_ipv6: 'true' });
  });

  test('configures VXLAN, without BIRD', () => {
    const text = node({ encapsulation: 'vxlan', mode: 'Always' });
    expect(text).toMatch(/CALICO_IPV4POOL_IPIP\n +value: Never/);
    expect(text).toMatch(/CALICO_IPV4POOL_VXLAN\n +value: Always/);
    expect(text).not.toContain('-bird-');
    expect(text).toContain('-felix-live');
    expect(text).toContain('-felix-ready');
    expect(config({ encapsulation: 'vxlan' })).toContain('calico_backend: vxlan');
  });

  test('keeps the other environment variables and probe settings', () => {
    const lines = (text: string) => text.match(/(- name: [A-Z_\d]+|\w+Seconds: \d+)$/gm) ?? [];
    const before = lines(stringify(original[edited().map(objectName).indexOf('DaemonSet calico-node')]));
    expect(before).toContain('- name: NODENAME');
    expect(lines(node({ encapsulation: 'vxlan' }))).toEqual(expect.arrayContaining([...before]));
  });

  test('writes the MTU as a string, and leaves it to Calico by default', () => {
    expect(config({ mtu: 1450 })).toContain('veth_mtu: "1450"');
    expect(config()).toContain('veth_mtu: "0"');
  });

  test("tells the installer not to overwrite the host's CNI plugins", () => {
    const hostPlugins = ['host-local', 'portmap'];
    expect(node({ hostPlugins }).match(/SKIP_CNI_BINARIES/g)).toHaveLength(1);
    expect(edited({ hostPlugins }).find((item) => objectName(item) === 'DaemonSet calico-node')).toHaveProperty(
      'spec.template.spec.initContainers',
      expect.arrayContaining([
        expect.objectContaining({
          name: 'install-cni',
          env: expect.arrayContaining([{ name: 'SKIP_CNI_BINARIES', value: 'host-local,portmap' }]),
        }),
      ]),
    );
    expect(node()).not.toContain('SKIP_CNI_BINARIES');
  });

  test('is refused for another version', () => {
    expect(() => edited({ version: '3.99.0' })).toThrow(`/calico/cni:v${version}`);
    expect(() => edited({ version: '3.99.0' })).toThrow('not for version 3.99.0');
  });
}

describe("the lab's manifest", () => {
  manifestTests(labManifest.version, true, () => labManifest.text);
});

for (const [name, checksums] of [
  ['calico', calico],
  ['calico-typha', calicoTypha],
] as const) {
  for (const version of ['3.28.0', '3.31.7', '3.32.1']) {
    describeUpstream(`Calico's ${name}.yaml ${version}`, () => {
      const read = () => readUpstream(`calico/${name}-${version}.yaml`);
      test('has the checksum in kube/releases/checksums', () => {
        expect(createHash('sha256').update(read()).digest('hex')).toBe(checksums[version]);
      });
      manifestTests(version, name === 'calico-typha', read);
    });
  }
}

describeUpstream('the variant plain', () => {
  test.each(['3.28.0', '3.31.7', '3.32.1'])('makes the objects of calico.yaml %s from calico-typha.yaml', (version) => {
    const [derived, plain] = ['calico-typha', 'calico'].map((name) =>
      parseDocuments(readUpstream(`calico/${name}-${version}.yaml`)),
    );
    expect(calicoObjects(derived ?? [], { ...settings, version, variant: 'plain' })).toEqual(
      calicoObjects(plain ?? [], { ...settings, version }),
    );
  });
});

test.each(['docker.io', 'quay.io'])('images from %s are taken from the configured registry', (registry) => {
  const manifest = labManifest.text.replaceAll(/\w+\.io\/calico\//g, `${registry}/calico/`);
  expect(manifest).toContain(registry);
  expect(stringify(calicoObjects([...parseDocuments(manifest)], settings))).not.toContain(registry);
});

test("a branch's manifest, or a document without calico-node, is refused", () => {
  const master = [...parseDocuments(labManifest.text.replaceAll(`:v${labManifest.version}`, ':master'))];
  expect(() => calicoObjects(master, settings)).toThrow(/:master/);
  expect(() => calicoObjects([{ apiVersion: 'v1', kind: 'List', metadata: { name: 'x' } }], settings)).toThrow(
    /no DaemonSet/,
  );
});
