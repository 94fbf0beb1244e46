import { expect, test } from 'vitest';
import type { HostState } from '../../../../cluster/core/running-defaults.ts';
import { hubbleRenewalDefault } from '../../../../cluster/features/network/plugins/hubble-renewal.ts';
import { clusterVars } from '../../../../cluster/vars.ts';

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
