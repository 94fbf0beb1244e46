import { expect, test } from 'vitest';
import { limitSteps } from '../../../cluster/features/limit.ts';
import { closingSteps } from '../../../entries/cluster.ts';
import { fakeHosts, plannedContent, planRole } from '../../../entries/testing.ts';
import { hostSet } from '../../../lib/index.ts';
import { firewalld } from '../../../roles/firewalld/index.ts';
import { policyPath } from '../../../roles/firewalld/rules.ts';
import { readsOutput } from '../../support/drain-outputs.ts';
import { fiveHosts, loadFixture } from '../../support/inventory.ts';
import { answerByName, type ProbeOutputs } from '../../support/named-probes.ts';

async function load(limit: readonly string[] | undefined, vars = '') {
  const { hosts } = await loadFixture({
    files: { 'all.yaml': `versions: { kubernetes: 1.34.3 }\n${vars}\n` },
    hosts: { ...fiveHosts, wn02: { address: '172.20.0.7' } },
  });
  const steps = limitSteps({ all: hostSet(hosts), ...(limit && { isSelected: (name) => limit.includes(name) }) });
  const run = async (outputs: ProbeOutputs) => {
    const fake = fakeHosts({ hosts, answer: answerByName(outputs) });
    for (const host of hosts.filter(({ name }) => limit?.includes(name)))
      for (const step of steps.filter((each) => each.isFor(host))) await fake.run(step, host.name);
    return fake.notes;
  };
  return { hosts, steps, run };
}

test('a run without --limit has no step', async () => {
  expect((await load(undefined, 'firewall: rules')).steps).toEqual([]);
});

test.each([
  [['wn01', 'wn02'], ['mn01'], [/mn01.*the add-ons, the network plugin/]],
  [['mn02', 'wn01'], ['mn01', 'mn02'], [/mn01.*skips the network plugin/]],
  [['mn02'], ['mn02', 'mn03'], []],
  [['mn01'], ['mn01'], []],
  [['wn01'], [], []],
])('--limit %j with the healthy nodes %j notes %s', async (limit, healthy, notes) => {
  const { run } = await load(limit, 'addons: { local-path: true }');
  expect(
    await run({
      'cluster-state': '',
      'api-state': (host) => (healthy.includes(host) ? 'api ready\nconfigured\n' : ''),
    }),
  ).toEqual(notes.map((note) => expect.stringMatching(note)));
});

const path = policyPath('konverge-host');

/** Runs the checks for wn02 among hosts whose firewalls were written for `nodeNetwork`, without wn02 in the inventory. */
async function addHost(nodeNetwork: string | undefined, joined = false) {
  const { hosts, run } = await load(['wn02'], 'firewall: rules');
  const vars = { mode: 'rules', nodeNetwork: nodeNetwork ?? 'auto', podSubnet: '172.20.0.0/16' } as const;
  const plan = await planRole(firewalld(vars), { hosts: hosts.slice(0, -1), on: 'mn01' });
  const policy = nodeNetwork === undefined ? '' : plannedContent(plan, path);
  return run({ 'admitted-networks': policy, 'has-joined': joined ? 'joined\n' : '', 'api-state': '' });
}

test.each(['auto', '192.168.10.0/24'])('a new host that firewalls for %s do not admit is refused', async (network) => {
  await expect(addHost(network)).rejects.toMatchObject({
    code: 'Refused',
    message: expect.stringMatching(/mn01.*wn02 \(172\.20\.0\.7\)/),
  });
});

test.each([
  ['is admitted', '192.168.10.0/24,172.20.0.0/24', false],
  ['meets no rules', undefined, false],
  ['has joined', 'auto', true],
])('a host that %s passes', async (_, network, joined) => {
  expect(await addHost(network, joined)).toEqual([]);
});

test.each([
  ['upgrade', /out wn02, .* Kubernetes 1\.34\.3 .*npx konverge upgrade again when it is/],
  ['patch', /out wn01, wn02, .* operating system updates .*npx konverge patch/],
  ['renew', /out wn01, wn02, .* certificate .*npx konverge renew/],
] as const)('%s notes once what a worker outside --limit still needs', async (command, note) => {
  const { hosts } = await load(undefined);
  const nodes = 'wn01|True|10.0.0.1|v1.34.3\nwn02|Unknown|10.0.0.2|v1.33.4';
  const fake = fakeHosts({
    hosts,
    answer: answerByName({
      'api-state': 'api ready\nconfigured\n',
      'stalled-pods': '',
      'drain-records': readsOutput({ items: [] }),
      'cluster-versions': { nodes },
    }),
  });
  const run = async (limit: { readonly isSelected?: (name: string) => boolean }) => {
    for (const step of closingSteps({ all: hostSet(hosts), ...limit }, command))
      for (const host of hosts.filter((each) => step.isFor(each))) await fake.run(step, host.name);
    return fake.notes;
  };
  expect(await run({})).toEqual([]);
  expect(await run({ isSelected: (name) => !name.startsWith('wn') })).toEqual([expect.stringMatching(note)]);
});
