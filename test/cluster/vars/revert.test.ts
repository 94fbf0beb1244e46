import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { clusterVars } from '../../../cluster/vars.ts';
import { assumedFacts, runOffline } from '../../../lib/engine/offline.ts';
import { keysAt, memoize } from '../../../lib/internal.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { isValidAt } from '../../../lib/inventory/schema-paths.ts';
import { site } from '../../../playbooks/site.ts';
import { createInventoryFolder, loadFromFolder } from '../../support/inventory.ts';
import { type Vars, withVars } from '../../support/revert/outcomes.ts';
import { sections } from '../../support/revert/vars.ts';

/** Compares the declared outcome of each var with what `site` declares offline. */

const listPaths = (path: readonly string[] = []): readonly string[] =>
  keysAt(clusterVars, path)?.flatMap((key) => listPaths([...path, key])) ?? [path.join('.')];

const cases = sections.flatMap(({ vars, ...section }) =>
  Object.entries(vars).map(([path, entry]) => ({ path, ...section, ...entry })),
);

test('each var has one entry in test/support/revert/vars.ts', () => {
  expect(cases.map(({ path }) => path).toSorted()).toEqual(listPaths().toSorted());
});

test('the samples of the fixed vars are valid', () => {
  const invalid = cases.filter(
    ({ path, sample, outcome }) => outcome === 'fixed' && !isValidAt(clusterVars, path.split('.'), sample),
  );
  expect(invalid).toEqual([]);
});

/** Returns the steps of `site` on a control-plane node and a worker. */
const prepareSite = memoize(async (vars: Vars) => {
  const loaded = await loadFromFolder(createInventoryFolder({ 'all.yaml': JSON.stringify(vars) }), {
    vars: groupVars('group_vars', clusterVars),
    hosts: { mn01: { address: '192.168.10.11' }, wn01: { address: '192.168.10.12' } },
    groups: { controlPlane: ['mn01'], workers: ['wn01'], etcd: ['mn01'] },
  });
  return site.build(createCluster(loaded, site.optional)).flatMap(({ hosts, steps }) =>
    hosts.flatMap((host) =>
      steps
        .filter((step) => step.isFor?.(host) ?? true)
        .map((step) => {
          const prepared = step.prepare(host, loaded.hosts);
          const run = () => runOffline(assumedFacts('debian', host), prepared, step.dir, host, loaded.hosts);
          // A step from `tasks` gets all vars, so they say nothing about its effect.
          return {
            id: `${host.name} ${step.role}`,
            vars: prepared.vars === host.vars ? undefined : prepared.vars,
            run,
          };
        }),
    ),
  );
}, JSON.stringify);

type Steps = Awaited<ReturnType<typeof prepareSite>>;

const without = (steps: Steps, others: Steps): Steps =>
  steps.filter(({ id, vars }) => !others.some((other) => other.id === id && isDeepStrictEqual(other.vars, vars)));

/** Returns the digest of each path that the steps write or remove. */
async function listFiles(steps: Steps): Promise<Record<string, string>> {
  const resources = (await Promise.all(steps.map(({ run }) => run()))).flatMap((run) => run.resources);
  return Object.fromEntries(
    resources.flatMap(({ evidence }) => evidence?.paths.map((path) => [path, evidence.digest]) ?? []),
  );
}

async function compareSteps({ path, sample, given, with: others }: (typeof cases)[number]) {
  const base = withVars({ versions: { kubernetes: '1.34.1' } }, given);
  const [before, after] = [await prepareSite(base), await prepareSite(withVars(base, others, { [path]: sample }))];
  return { reverted: without(before, after), set: without(after, before) };
}

const withOutcome = (...outcomes: string[]) => cases.filter(({ outcome }) => outcomes.includes(outcome));

test.each(withOutcome('stateless'))('$path changes no file', async (entry) => {
  const { reverted, set } = await compareSteps(entry);
  expect(await listFiles(set)).toEqual(await listFiles(reverted));
});

test.each(withOutcome('undone', 'kept'))('$path reaches a role, and leaves no file unaccounted for', async (entry) => {
  const { reverted, set } = await compareSteps(entry);
  expect(set.length + reverted.length).toBeGreaterThan(0);
  // A role may find a file on the host and remove it. Only a host shows that.
  if (entry.outcome === 'kept' || entry.batch !== undefined) return;
  const managed = await listFiles(reverted);
  expect(
    Object.keys(await listFiles(set)).filter((path) => !(path in managed) && !entry.foundOnHost?.test(path)),
  ).toEqual([]);
});
