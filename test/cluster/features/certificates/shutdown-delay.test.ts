import { expect, test } from 'vitest';
import type { HostState } from '../../../../cluster/core/running-defaults.ts';
import { shutdownDelayDefault } from '../../../../cluster/features/certificates/shutdown-delay.ts';
import { clusterVars } from '../../../../cluster/vars.ts';

const withoutFlag = 'kind: Pod\n';
const withFlag = 'kind: Pod\n    - --shutdown-delay-duration=20s\n';
const virtualIp = { cluster: { endpoint: { host: 'api.example.test', vip: '10.0.0.100', port: 16443 } } };

/** Returns whether each control-plane node gets the flag. A node is new, or has a manifest with these lines. */
function decide(given: object, ...manifests: readonly (string | undefined)[]): readonly boolean[] {
  const vars = clusterVars.parse({ versions: { kubernetes: '1.34.3' }, ...given });
  const hosts = manifests.map((manifest, i) => {
    const host = { name: `mn0${i}`, address: `10.0.0.${i + 1}`, groups: ['controlPlane'], vars };
    const state: HostState = manifest === undefined ? 'new' : 'member';
    return { host, state, fact: shutdownDelayDefault.probe(host)?.parse(Buffer.from(manifest ?? '')) };
  });
  const decision = shutdownDelayDefault.decide({ hosts });
  return hosts.map((host) => decision(host) !== undefined);
}

test.each([
  ['a new cluster gets the flag', [undefined, undefined], [true, true]],
  ['a running cluster without it stays so, with its new node', [withoutFlag, undefined], [false, false]],
  ['a new node, and one without its manifest, follow the others', [withFlag, undefined, ''], [true, true, true]],
  ['each node keeps what it has', [withFlag, withoutFlag], [true, false]],
])('behind a virtual IP, %s', (_, manifests, expected) => {
  expect(decide(virtualIp, ...manifests)).toEqual(expected);
});

test.each([
  ['another endpoint', {}],
  ['no timer', { ...virtualIp, certificates: { schedule: 'never' } }],
  ["the operator's own value", { ...virtualIp, kubeadm: { apiServerExtraArgs: { 'shutdown-delay-duration': '5s' } } }],
])('a new cluster with %s gets no flag', (_, given) => {
  expect(decide(given, undefined)).toEqual([false]);
});
