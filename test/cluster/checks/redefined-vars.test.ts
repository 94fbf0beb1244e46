import { expect, test } from 'vitest';
import { z } from 'zod';
import { checkCluster, clusterVars } from '../../../entries/cluster.ts';
import { groupVars } from '../../../entries/konverge.ts';
import {
  baseVars,
  createInventoryFolder,
  fiveHosts,
  loadFromFolder,
  rejectionMessage,
} from '../../support/inventory.ts';

const groups = { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01', 'wn02'] };

function load(shape, more = '') {
  const inventory = {
    vars: groupVars('group_vars', clusterVars.extend(shape), checkCluster),
    hosts: fiveHosts,
    groups,
  };
  return loadFromFolder(createInventoryFolder({ 'all.yaml': baseVars + more }), inventory);
}

test.each(Object.keys(clusterVars.shape))("a project's var named %s is refused", async (name) => {
  const message = await rejectionMessage(load({ [name]: z.unknown().optional() }));
  expect(message).toContain(`${name}: is a var of konverge, but has a schema of your own`);
  expect(message).toContain('rename your var');
});

test('the error names the line that sets the var', async () => {
  const message = await rejectionMessage(
    load({ patch: z.strictObject({ window: z.string() }) }, 'patch: { window: sunday }\n'),
  );
  expect(message).toMatch(/all\.yaml:\d+.*patch: is a var of konverge/s);
});

const { addons, helm, security, timezone } = clusterVars.shape;

test.each([
  ['owner', z.string(), 'ops', 'ops'],
  ['addons', addons.unwrap().refine(() => true), '{ metrics-server: true }', { 'metrics-server': true }],
  ['helm', helm.unwrap().extend({ own: z.string().default('mine') }), '{ enabled: true }', { own: 'mine' }],
  ['security', security.describe('ours'), '{ encryption: true }', { encryption: true }],
  ['timezone', timezone.unwrap().default('Europe/Berlin'), undefined, 'Europe/Berlin'],
])(
  "%s is accepted with a new name, or a schema that is derived from konverge's",
  async (name, schema, value, expected) => {
    const { hosts } = await load({ [name]: schema }, value === undefined ? '' : `${name}: ${value}\n`);
    expect(hosts[0]?.vars).toMatchObject({ [name]: expected });
  },
);
