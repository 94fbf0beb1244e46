import { describe, expect, test } from 'vitest';
import { badInput } from '../../compat/faults.ts';
import { withCurrentRoleNames } from '../../compat/role-names.ts';
import { roleVars } from '../../entries/cluster.ts';
import { bundleVerify, bundleWhole, proxyAndCa, wayOut } from '../../entries/roles.ts';
import { plannedContent, planRole, resourceTitles } from '../../entries/testing.ts';
import { defineRole, KonvergeError, refused, sh, waitFor, z } from '../../lib/index.ts';
import { createCluster } from '../../lib/internal.ts';
import { baseVars, loadFixture } from '../support/inventory.ts';
import { converge } from '../support/resource-harness.ts';

const hasFix = (fix: unknown) => ({ details: { fix, mend: fix } });

describe.each([{ mend: 'do this' }, { fix: 'do this' }] as const)('the option %j', (option) => {
  test('is in the details of an error under both names, and replaces an earlier fix', () => {
    expect(refused('no', option)).toMatchObject(hasFix('do this'));
    expect(badInput('no', option)).toMatchObject(hasFix('do this'));
    expect(new KonvergeError('Refused', 'no', { fix: 'earlier' }).with(option)).toMatchObject(hasFix('do this'));
  });

  test("is accepted from a role's refuse and from the params of a zod check", async () => {
    const vars = z.strictObject({ size: z.int().refine((size) => size > 0, { error: 'too small', params: option }) });
    const role = defineRole({ name: 'r', vars, refuse: () => [{ message: 'no', ...option }], run: async () => {} });
    await expect(async () => planRole(role({ size: 1 }))).rejects.toMatchObject(hasFix('do this'));
    await expect(async () => planRole(role({ size: 0 }))).rejects.toMatchObject(hasFix('do this'));
  });

  test('is accepted by waitFor', async () => {
    const never = waitFor('never', { until: sh`false`, seconds: 0, ...option });
    await expect(converge('dash', never)).rejects.toMatchObject(hasFix(expect.stringContaining('do this')));
  });
});

describe('renamed roles', () => {
  test('keep their former name and do the same', async () => {
    expect([wayOut.role, bundleWhole.role]).toEqual(['way-out', 'bundle-whole']);
    const path = '/usr/local/share/ca-certificates/konverge.crt';
    expect(plannedContent(await planRole(wayOut({ authorities: 'PEM' })), path)).toBe('PEM\n');
    expect(plannedContent(await planRole(proxyAndCa({ trustedCAs: 'PEM' })), path)).toBe('PEM\n');
    const titles = resourceTitles(await planRole(bundleVerify({ folder: '/srv/bundle' })));
    expect(resourceTitles(await planRole(bundleWhole({ folder: '/srv/bundle' })))).toEqual(titles);
    expect(titles).not.toEqual([]);
  });

  test('are selected by their former name, unless the playbook has a role of that name', () => {
    const selection = { tags: ['way-out', 'chrony'], skipTags: ['bundle-whole'], startAt: 'way-out' };
    expect(withCurrentRoleNames(selection, ['proxy-and-ca', 'bundle-verify'])).toEqual({
      tags: ['proxy-and-ca', 'chrony'],
      skipTags: ['bundle-verify'],
      startAt: 'proxy-and-ca',
    });
    expect(withCurrentRoleNames(selection, ['way-out', 'proxy-and-ca'])).toEqual(selection);
  });
});

test.each([
  ['{}', false],
  ['{ evenAlone: true }', true],
  ['{ deleteUnmanagedPods: true }', true],
])('drain: %s gives the upgrade roles deleteUnmanagedPods %s', async (drain, deleteUnmanagedPods) => {
  const inventory = await loadFixture({ files: { 'all.yaml': `${baseVars}drain: ${drain}\n` } });
  const vars = roleVars(createCluster(inventory, ['etcd']).group);
  const [first] = inventory.hosts.map((host) => [vars.nodeDrained(host), vars.upgradePreflight(host)]);
  expect(first).toMatchObject([{ deleteUnmanagedPods }, { deleteUnmanagedPods }]);
});
