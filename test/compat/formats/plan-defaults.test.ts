import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { clusterVars } from '../../../entries/cluster.ts';
import { defineInventory, groupVars, loadInventory, secret } from '../../../lib/index.ts';
import { assertPlanVarsMatch, readPlan, writePlan } from '../../../lib/state/plan-file.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { fixture } from './fixtures.ts';

/** Loads the project in which cluster-plan.json was written, with further vars. */
async function loadHosts(yaml: string) {
  const folder = await tempDir();
  mkdirSync(join(folder, 'group_vars'));
  writeFileSync(join(folder, 'group_vars/all.yaml'), `versions: { kubernetes: "1.36.4" }\n${yaml}\n`);
  const inventory = defineInventory({
    vars: groupVars('group_vars', clusterVars),
    hosts: { cp1: { address: '127.0.0.1', local: true } },
    groups: { controlPlane: ['cp1'] },
  });
  return (await loadInventory(inventory, { file: join(folder, 'hosts.ts') })).hosts;
}

describe.each(['982a50a9', '2bd74bb0'])('a cluster plan of %s', (release) => {
  const plan = readPlan(fixture(`${release}/cluster-plan.json`), 'demo');

  test('is accepted with the same vars; if not, undo the new default in lib/migrations/former-defaults.ts', async () => {
    const hosts = await loadHosts('');
    expect(() => assertPlanVarsMatch(plan, hosts)).not.toThrow();
  });

  test('tells hosts with the planned vars from others, and tries equal vars once', async () => {
    const [[same], [other]] = await Promise.all([loadHosts(''), loadHosts('kernelModules: [ip_vs]')]);
    const hosts = Array.from({ length: 500 }, (_, i) => ({ ...(i === 7 ? other : same), name: `node${i}` }));
    const vars = Object.fromEntries(hosts.map(({ name }) => [name, plan.vars.cp1]));
    expect(() => assertPlanVarsMatch({ ...plan, vars }, hosts)).toThrow('the vars of node7 have changed');
  });

  test.each(['kernelModules: [ip_vs]', 'verify: { standaloneSeconds: 21 }', 'verify: { seconds: 21 }'])(
    'is refused after adding %s',
    async (yaml) => {
      const hosts = await loadHosts(yaml);
      expect(() => assertPlanVarsMatch(plan, hosts)).toThrow('the vars of cp1 have changed');
    },
  );
});

describe('a plan that records the given vars', () => {
  const planned = { given: { port: 80, token: secret('first-token') }, defaults: { workers: 2 }, groups: ['web'] };
  const toHosts = ({ given, defaults, groups }: typeof planned) => [
    { name: 'web1', address: '192.0.2.11', groups, vars: { ...defaults, ...given } },
  ];
  const matcher = async (change: object) => {
    const path = join(await tempDir(), 'plan.json');
    const selection = readPlan(fixture('2bd74bb0/cluster-plan.json'), 'demo').selection;
    writePlan(path, { playbook: 'demo', selection, hosts: toHosts(planned), givenVars: () => planned.given }, []);
    const now = { ...planned, ...change };
    return () => assertPlanVarsMatch(readPlan(path, 'demo'), toHosts(now), () => now.given);
  };

  test.each([
    ['a new default', { defaults: { workers: 2, retries: 3 } }],
    ['another default', { defaults: { workers: 4 } }],
    ['a var that is set to its default', { given: { ...planned.given, workers: 2 } }],
  ])('is accepted with %s', async (_, change) => {
    expect(await matcher(change)).not.toThrow();
  });

  test.each([
    ['another value', { given: { ...planned.given, port: 81 } }],
    ['another secret', { given: { port: 80, token: secret('second-token') } }],
    ['a var that overrides a default', { given: { ...planned.given, workers: 4 } }],
    ['a removed var', { given: { token: planned.given.token }, defaults: { workers: 2, port: 8080 } }],
    ['the defaults of another group', { groups: ['web', 'db'], defaults: { workers: 2, pool: 5 } }],
  ])('is refused with %s', async (_, change) => {
    expect(await matcher(change)).toThrow('the vars of web1 have changed');
  });
});
