import { assert, expect, test } from 'vitest';
import { createEnsure } from '../../../../lib/engine/context.ts';
import { assumedFacts, runOffline } from '../../../../lib/engine/offline.ts';
import { selectPlays, stepsFor } from '../../../../lib/engine/select-plays.ts';
import type { AnyResource, Probe } from '../../../../lib/index.ts';
import { tasks } from '../../../../lib/index.ts';
import { createCluster } from '../../../../lib/inventory/cluster.ts';
import { parseOverrides } from '../../../../lib/inventory/overrides.ts';
import { fakeHosts } from '../../../../lib/testing/test-hosts.ts';
import { upgrade } from '../../../../playbooks/upgrade.ts';
import { loadFixture } from '../../../support/inventory.ts';
import { probeName } from '../../../support/named-probes.ts';
import { inventories } from '../../inventories.ts';

/** Answers for a host that has none of the files. */
const read = async <State>(probe: Probe<State>): Promise<State> =>
  probe.assumed ?? probe.parse(Buffer.from(probeName(probe.script.text) === 'has-file' ? 'no\n' : 'absent\n'));

test.each(['mn01', 'wn01', 'e1'])('upgrade stages every file that a later step downloads on %s', async (name) => {
  const addons = { shop: { manifest: 'https://example.com/shop.yaml', sha256: 'a'.repeat(64) } };
  const enabled = ['nerdctl', 'buildkit', 'helm'].map((tool) => `${tool}.enabled=true`);
  const overrides = await parseOverrides([...enabled, JSON.stringify({ addons })]);
  const inventory = await loadFixture({ ...inventories['external etcd'], overrides });
  const { hosts } = inventory;
  const host = hosts.find((each) => each.name === name);
  assert(host);
  const steps = upgrade
    .build(createCluster(inventory, ['etcd']))
    .flatMap((play) => (play.hosts.some((each) => each.name === name) ? stepsFor(play, host) : []));
  const remaining = steps.slice(steps.findIndex(({ role }) => role === 'stage-downloads'));
  const count = remaining.findIndex(({ role }) => role !== 'stage-downloads');
  const [stages, later] = [remaining.slice(0, count), remaining.slice(count)];

  const needed = new Set<string>();
  for (const step of later) {
    const run = await runOffline(assumedFacts('debian', host), step.prepare(host, hosts), step.dir, host, hosts);
    for (const { sha256 } of run.resources.flatMap(({ needs }) => needs?.files ?? [])) needed.add(sha256);
  }

  const staged: AnyResource[] = [];
  const ensure = createEnsure(async (resources) => {
    staged.push(...resources);
    return [];
  });
  const staging = tasks('test', async (context) => {
    for (const stage of stages) await stage.prepare(host, hosts).run({ ...context, read, ensure });
  });
  await fakeHosts({ hosts, answer: () => '' }).run(staging, name);
  expect(new Set(staged.map(({ probe }) => /staged\/(\w{64})/.exec(probe.script.text)?.[1]))).toEqual(needed);
  expect(needed.size).toBeGreaterThan(0);
});

test.each([
  ['helm', 'controlPlane'],
  ['etcd-client', 'controlPlane'],
  ['etcd', 'etcd'],
])('upgrade --tags %s needs only the group %s', async (tag, group) => {
  const overrides = await parseOverrides(['helm.enabled=true']);
  const inventory = await loadFixture({ ...inventories['external etcd'], overrides });
  const selection = { tags: [tag], skipTags: [], hosts: undefined };
  const plays = selectPlays(upgrade.build(createCluster(inventory, ['etcd'])), selection);
  const members = inventory.hosts.filter(({ groups }) => groups.includes(group)).map(({ name }) => name);
  expect(new Set(plays.flatMap(({ hosts }) => hosts.map(({ name }) => name)))).toEqual(new Set(members));
});
