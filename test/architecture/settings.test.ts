import { expect, test } from 'vitest';
import { type ZodType, z } from 'zod';
import { buildCalicoVars } from '../../cluster/network/calico.ts';
import { buildNetworkManifestVars } from '../../cluster/network/manifest.ts';
import { roleVars } from '../../cluster/role-vars/index.ts';
import { type ClusterVars, clusterVars } from '../../cluster/schema/index.ts';
import { createCluster } from '../../lib/inventory/cluster.ts';
import type { HostView } from '../../lib/inventory/types.ts';
import { roleNames, schemaOf } from '../../scripts/generate/role-readmes.ts';
import { inventories } from '../cluster/inventories.ts';
import { loadFixture } from '../support/inventory.ts';

const camelCase = (role: string): string => role.replaceAll(/-(\w)/g, (_, letter: string) => letter.toUpperCase());

/** The names in a schema that is a map of settings, whatever is wrapped around it. */
function namesIn(schema: ZodType): readonly string[] {
  const { properties } = z
    .looseObject({ properties: z.record(z.string(), z.looseObject({ deprecated: z.boolean().optional() })).optional() })
    .parse(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }));
  return Object.entries(properties ?? {}).flatMap(([name, { deprecated }]) => (deprecated === true ? [] : [name]));
}

const vars: Readonly<Record<string, ZodType>> = clusterVars.shape;

/** The host with every var that a role has in its own section, those too that nobody has written and that have no default. */
function withAll(host: HostView<ClusterVars>, role: string): HostView<ClusterVars> {
  const [own, section] = [vars[role], Object.entries(host.vars).find(([name]) => name === role)?.[1]];
  const names = own === undefined ? [] : namesIn(own);
  if (names.length === 0 || typeof section !== 'object' || Array.isArray(section)) return host;
  const all = { ...Object.fromEntries(names.map((name) => [name, undefined])), ...section };
  return { ...host, vars: Object.assign({}, host.vars, { [role]: all }) };
}

/** What site.ts tells each role, in any of the inventories. */
async function told(): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
  const names = new Map<string, Set<string>>();
  for (const given of Object.values(inventories)) {
    const loaded = await loadFixture(given);
    const { group } = createCluster(loaded, ['etcd']);
    const all = { ...roleVars(group), calico: buildCalicoVars, networkManifest: buildNetworkManifestVars };
    for (const [role, select] of Object.entries(all)) {
      const known = names.get(role) ?? new Set();
      for (const host of loaded.hosts) for (const name of Object.keys(select(withAll(host, role)))) known.add(name);
      names.set(role, known);
    }
  }
  return names;
}

/** Whoever writes a playbook of his own says these: how his inventory calls its groups, and what only some playbooks do. */
const ofPlaybooks =
  /Group$|: (upgrade|before|renewBelow|leaving|drainSeconds|deleteAlone|givenUp|step)$|^restore: (from|sha256|id)$/;

test('every setting of every role is a var, or follows from the inventory', async () => {
  const given = await told();
  const unreachable: string[] = [];
  for (const role of roleNames()) {
    const name = camelCase(role);
    const left = namesIn(await schemaOf(role)).filter(
      (each) => given.get(name)?.has(each) !== true && !ofPlaybooks.test(`${role}: ${each}`),
    );
    unreachable.push(...left.map((each) => `${role}: ${each}`));
  }
  expect(unreachable).toEqual([]);
});
