import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { clusterVars } from '../../cluster/vars.ts';
import { inventory as virtualIp } from '../../docs/examples/virtual-ip/hosts.ts';
import { inventory } from '../../hosts.ts';
import { createCluster } from '../../lib/inventory/cluster.ts';
import { varsJsonSchema } from '../../lib/inventory/json-schema.ts';
import { loadInventory } from '../../lib/inventory/load.ts';

const root = resolve(import.meta.dirname, '../..');
const load = (env = {}) => loadInventory(inventory, { file: join(root, 'hosts.ts'), cwd: root, env });

test('the example inventory is valid without environment variables', async () => {
  const loaded = await load();
  expect(loaded.notes).toEqual([]);
  expect(loaded.hosts.map(({ name }) => name)).toEqual(['k8s-mn01', 'k8s-mn02', 'k8s-mn03', 'k8s-wn01', 'k8s-wn02']);
  expect(createCluster(loaded).group('controlPlane').first.hosts[0]?.vars.cluster.endpoint).toEqual({
    vip: '192.0.2.240',
    port: 8443,
  });
});

test('the example has the subnets and the endpoint of docs/examples/virtual-ip, and the version of the starter', async () => {
  const [own] = (await load()).hosts;
  const file = join(root, 'docs/examples/virtual-ip/hosts.ts');
  const [other] = (await loadInventory(virtualIp, { file, cwd: root, env: {} })).hosts;
  expect(own?.vars.cluster).toEqual(other?.vars.cluster);
  expect(other?.vars.versions).toMatchObject({ kubernetes: '1.29.6', containerd: '1.6.33', calico: '3.28.0' });
  const starter = readFileSync(join(root, 'starter/cluster/group_vars/all.yaml'), 'utf8');
  expect(starter).toContain(`kubernetes: "${own?.vars.versions.kubernetes}"`);
});

test('the example contains no VRRP password', async () => {
  for (const { vars } of (await load()).hosts) expect(vars.keepalived.authPass).toBeUndefined();
});

test('the example shows how to read the VRRP password from the environment', () => {
  const text = readFileSync(join(root, 'group_vars/control-plane.yaml'), 'utf8');
  expect(text).toContain('\n  # authPass: !env KONVERGE_VRRP_PASS\n');
});

test('schema.json is up to date (npm run generate)', () => {
  const written: unknown = JSON.parse(readFileSync(join(root, 'group_vars/schema.json'), 'utf8'));
  expect(written).toEqual(JSON.parse(JSON.stringify(varsJsonSchema(clusterVars))));
});

test('the schema accepts a secret as a string, which is how editors read !age and !env', () => {
  const { properties } = JSON.parse(readFileSync(join(root, 'group_vars/schema.json'), 'utf8'));
  expect(properties.keepalived.properties.authPass).toEqual({ type: 'string', description: expect.any(String) });
});

test.each(['all', 'control-plane', 'workers'])('%s.yaml refers editors to the schema', (name) => {
  const text = readFileSync(join(root, `group_vars/${name}.yaml`), 'utf8');
  expect(text.split('\n')[0]).toBe('# yaml-language-server: $schema=./schema.json');
});

test('the schema has descriptions and no required keys, because each file holds only some vars', () => {
  const schema = JSON.stringify(varsJsonSchema(clusterVars));
  expect(schema).toContain('virtual IP that keepalived moves');
  expect(schema).not.toContain('"required"');
});
