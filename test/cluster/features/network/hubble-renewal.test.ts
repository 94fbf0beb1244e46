import { expect, test } from 'vitest';
import type { HostState } from '../../../../cluster/core/running-defaults.ts';
import {
  hubbleRenewalDefault,
  withHubbleRenewal,
} from '../../../../cluster/features/network/plugins/hubble-renewal.ts';
import { networkSteps } from '../../../../cluster/features/network/steps.ts';
import { keepInstalled } from '../../../../cluster/features/upgrade/keep-installed.ts';
import { type ClusterVars, clusterVars } from '../../../../cluster/vars.ts';
import { fakeHosts } from '../../../../entries/testing.ts';
import { tasks } from '../../../../lib/index.ts';
import { kubeadmStateOutput, stateOutputs } from '../../../support/kubernetes-hosts.ts';
import { answerByName, probeName } from '../../../support/named-probes.ts';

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

/** Runs a stub of Cilium's step with vars that the observation has left undecided, and returns the values that it got. */
async function installUndecided(cilium: object, output: string, on = 'mn01', failedHosts: string[] = []) {
  const vars = clusterVars.parse({ versions: { kubernetes: '1.34.3' }, network: { plugin: 'cilium', cilium } });
  const hosts = [1, 2].map((n) => ({ name: `mn0${n}`, address: `10.0.0.${n}`, groups: ['controlPlane'], vars }));
  let values = '';
  const stub = tasks<ClusterVars>('cilium', async (_, { network }) => {
    values = JSON.stringify(network.cilium?.values);
  });
  const answer = answerByName({ ...stateOutputs(kubeadmStateOutput.controlPlane), 'hubble-issuer': output });
  await fakeHosts({ hosts, answer }).run(keepInstalled(withHubbleRenewal(stub)), on, { failedHosts });
  return values;
}

const withCronJob = 'daemonset.apps/cilium\ncronjob.batch/hubble\nanswered';
const ownMethod = { values: { hubble: { ...relay, tls: { auto: { method: 'helm' } } } } };

test.each([
  ['a release with the CronJob', withRelay, withCronJob, true],
  ['a cluster without Cilium', withRelay, 'answered', true],
  ['a release without the CronJob', withRelay, 'daemonset.apps/cilium\nanswered', false],
  ['a chart whose first Job is a hook', { ...withRelay, version: '1.18.14' }, 'answered', false],
  ['a method that is set', ownMethod, withCronJob, false],
])('a run that has started without an API server decides for %s', async (_, cilium, output, expected) => {
  const values = await installUndecided(cilium, output);
  expect([values.includes('relay'), values.includes('cronJob')]).toEqual([true, expected]);
});

test('no answer fails only the node that would install Cilium', async () => {
  await expect(installUndecided(withRelay, '')).rejects.toThrow('whether Cilium has a CronJob');
  expect(await installUndecided(withRelay, '', 'mn02')).toContain('relay');
  await expect(installUndecided(withRelay, '', 'mn02', ['mn01'])).rejects.toThrow('whether Cilium has a CronJob');
});

test('the step of the playbooks asks for the issuer', async () => {
  const network = { plugin: 'cilium', cilium: withRelay };
  const vars = clusterVars.parse({ versions: { kubernetes: '1.34.3' }, network });
  const host = { name: 'mn01', address: '10.0.0.1', groups: ['controlPlane'], vars };
  const asked: unknown[] = [];
  const answer = (_: string, script: string) => {
    asked.push(probeName(script));
    return '';
  };

  // The hosts do not answer Cilium's own probes.
  for (const step of networkSteps.filter((each) => each.isFor(host)))
    await fakeHosts({ hosts: [host], answer })
      .run(keepInstalled(step), host.name)
      .catch(() => undefined);
  expect(asked).toContain('hubble-issuer');
});
