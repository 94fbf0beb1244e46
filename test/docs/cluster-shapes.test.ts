import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { preparePlays } from '../../lib/engine/prepare.ts';
import { createCluster } from '../../lib/inventory/index.ts';
import { site } from '../../playbooks/site.ts';
import { type InventoryFixture, loadFixture } from '../support/inventory.ts';
import { textOf } from './markdown.ts';

/** Does what `site --validate` does, and returns the notes. */
async function validate(fixture: InventoryFixture): Promise<readonly string[]> {
  const inventory = await loadFixture(fixture);
  await preparePlays(site.build(createCluster(inventory, site.optional)), inventory.hosts);
  return inventory.notes;
}

const block = (text: string, language: string): string =>
  new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, 'ms').exec(text)?.[1] ?? '';

const host = z.strictObject({
  address: z.string(),
  ipv6Address: z.string().exactOptional(),
  ssh: z.strictObject({ host: z.string() }).exactOptional(),
});
const definition = z.strictObject({
  hosts: z.record(z.string(), host),
  groups: z.record(z.string(), z.array(z.string())),
});

const examples = textOf('docs/cluster-shapes.md').split(/^## /m).slice(1);

test.each(examples.map((text) => [text.split('\n', 1).join(''), text]))(
  'the example "%s" is valid',
  async (_, text) => {
    const inventory = definition.parse(JSON.parse(String(runInNewContext(`JSON.stringify({ ${block(text, 'ts')} })`))));
    expect(await validate({ ...inventory, files: { 'all.yaml': block(text, 'yaml') } })).toEqual([]);
  },
);

const version = 'versions: { kubernetes: "1.34.11" }\n';

/** Each group is a list of addresses, separated by spaces. */
function shape(addresses: Readonly<Record<string, string>>, vars = ''): InventoryFixture {
  const nameOf = (address: string): string => `h${address.replaceAll('.', '-')}`;
  const all = Object.values(addresses).flatMap((list) => list.split(' '));
  return {
    hosts: Object.fromEntries(all.map((address) => [nameOf(address), { address }])),
    groups: Object.fromEntries(Object.entries(addresses).map(([group, list]) => [group, list.split(' ').map(nameOf)])),
    files: { 'all.yaml': version + vars },
  };
}

const one = { controlPlane: '10.0.0.1' };
const two = { controlPlane: '10.0.0.1 10.0.0.2' };
const three = { controlPlane: '10.0.0.1 10.0.0.2 10.0.0.3' };
const threeSubnets = { controlPlane: '10.0.1.1 10.0.2.1 10.0.3.1' };
const farWorkers = { ...one, workers: '192.168.1.5 172.20.0.5' };

test.each([
  ['one machine', shape(one)],
  ['one machine without Typha', shape(one, 'calico: { variant: plain }')],
  ['one control-plane node at its own address', shape(one, 'cluster: { endpoint: { host: 10.0.0.1, port: 6443 } }')],
  ['one control-plane node and two workers', shape({ ...one, workers: '10.0.0.4 10.0.0.5' })],
  ['three hosts in both groups', shape({ ...three, workers: three.controlPlane })],
  ['three untainted hosts', shape(three, 'kubeadm: { taintControlPlanes: false }')],
  [
    'two control-plane nodes with external etcd',
    shape({ ...two, etcd: '10.0.0.7 10.0.0.8 10.0.0.9' }, 'cluster: { etcd: external }'),
  ],
  ['control-plane nodes in three subnets', shape(threeSubnets)],
  ['three subnets of one listed network', shape(threeSubnets, 'cluster: { nodeNetwork: 10.0.0.0/16 }')],
  ['workers in unrelated networks', shape(farWorkers)],
  ['the same, listed', shape(farWorkers, 'cluster: { nodeNetwork: [10.0.0.0/24, 192.168.1.0/24, 172.20.0.0/24] }')],
  ['hosts on both sides of the Service network', shape({ controlPlane: '10.10.0.1', workers: '10.200.0.1' })],
  ['cloud machines with only a name for the API', shape(three, 'cluster: { endpoint: { name: api.example.com } }')],
  [
    'a load balancer outside the node network',
    shape(three, 'cluster: { nodeNetwork: 10.0.0.0/24, endpoint: { host: 172.30.0.1, port: 6443 } }'),
  ],
  ['a virtual IP on the port of the API servers', shape(three, 'cluster: { endpoint: { vip: 10.0.0.9, port: 6443 } }')],
])('the shape "%s" is valid', async (_, fixture) => {
  await expect(validate(fixture)).resolves.toBeInstanceOf(Array);
});

test('two control-plane nodes with stacked etcd are refused', async () => {
  await expect(validate(shape(two))).rejects.toThrow('use 1 or 3');
});

test('the example of labels, taints and annotations is valid', async () => {
  const files = { 'all.yaml': version, 'gpu.yaml': block(textOf('docs/operations/node-metadata.md'), 'yaml') };
  expect(await validate({ ...shape({ ...one, workers: '10.0.0.4 10.0.0.5', gpu: '10.0.0.5' }), files })).toEqual([]);
});

test.each(['access', 'api-endpoint', 'audit-log', 'cis', 'dns', 'encryption', 'production', 'resources'])(
  'the first vars on the page %s are valid',
  async (name) => {
    const vars = block(textOf(`docs/operations/${name}.md`), 'yaml');
    expect(vars).not.toBe('');
    expect(await validate(shape({ controlPlane: '192.0.2.11 192.0.2.12 192.0.2.13' }, vars))).toEqual([]);
  },
);
