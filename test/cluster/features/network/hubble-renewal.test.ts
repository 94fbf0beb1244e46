import { expect, test } from 'vitest';
import type { HostState } from '../../../../cluster/core/running-defaults.ts';
import { hubbleRenewalDefault } from '../../../../cluster/features/network/plugins/hubble-renewal.ts';
import { networkSteps } from '../../../../cluster/features/network/steps.ts';
import { clusterVars } from '../../../../cluster/vars.ts';
import { fakeHosts } from '../../../../entries/testing.ts';

const relay = { relay: { enabled: true } };
const withRelay = { values: { hubble: relay } };

test.each<[string, object, HostState, string, boolean]>([
  ['a new cluster', withRelay, 'new', '', true],
  ['a cluster without Cilium', withRelay, 'member', 'answered', true],
  ['a release with the CronJob', withRelay, 'member', 'daemonset.apps/cilium\ncronjob.batch/hubble\nanswered', true],
  ['a release without it', withRelay, 'member', 'daemonset.apps/cilium\nanswered', false],
  ['a cluster whose API is down', withRelay, 'member', '', false],
  ['a new cluster without Hubble Relay', {}, 'new', '', false],
  ['a chart whose first Job is a hook', { ...withRelay, version: '1.18.12' }, 'new', '', false],
  ['a registry without its image', { ...withRelay, imageRegistry: 'registry.test/cilium' }, 'new', '', false],
  ["the operator's own method", { values: { hubble: { ...relay, tls: { enabled: false } } } }, 'new', '', false],
])("Hubble's CronJob in %s", (_, cilium, state, output, expected) => {
  const vars = clusterVars.parse({ versions: { kubernetes: '1.34.3' }, network: { plugin: 'cilium', cilium } });
  const host = { name: 'mn01', address: '10.0.0.1', groups: ['controlPlane'], vars };
  const observed = { host, state, fact: hubbleRenewalDefault.probe(host)?.parse(Buffer.from(output)) };

  const patch = hubbleRenewalDefault.decide({ hosts: [observed] })(observed);

  expect(JSON.stringify(patch ?? {}).includes('cronJob')).toBe(expected);
});

/** Runs the steps that precede Cilium's own, with vars that the observation has left undecided. */
async function runBeforeCilium(cilium: object, output: string) {
  const vars = clusterVars.parse({ versions: { kubernetes: '1.34.3' }, network: { plugin: 'cilium', cilium } });
  const host = { name: 'mn01', address: '10.0.0.1', groups: ['controlPlane'], vars };
  const hosts = fakeHosts({ hosts: [host], answer: () => output });
  for (const step of networkSteps.filter((each) => each.isFor(host)).slice(0, -1)) await hosts.run(step, host.name);
}

const withCronJob = 'daemonset.apps/cilium\ncronjob.batch/hubble\nanswered';

test('a run that has repaired the API does not take the CronJob from the release', async () => {
  await expect(runBeforeCilium(withRelay, withCronJob)).rejects.toThrow('would lose its CronJob');
});

test.each([
  ['a release without the CronJob', withRelay, 'daemonset.apps/cilium\nanswered'],
  ['a cluster without Cilium', withRelay, 'answered'],
  ['a method that is set', { values: { hubble: { ...relay, tls: { auto: { method: 'helm' } } } } }, withCronJob],
])('it goes on with %s', async (_, cilium, output) => {
  await expect(runBeforeCilium(cilium, output)).resolves.toBeUndefined();
});
