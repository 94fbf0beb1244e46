import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { z } from 'zod';
import { buildInitConfig } from '../../../kube/kubeadm/config.ts';
import { clusterShape, kubeadmSettings } from '../../../kube/kubeadm/settings.ts';
import { checkLayers } from './verdicts.ts';

test('a list becomes one flag for each value, in order', () => {
  const issuers = ['https://z.test', 'https://a.test'];
  const { apiServerExtraArgs: extraArgs } = kubeadmSettings.parse({
    apiServerExtraArgs: { 'service-account-issuer': issuers, v: '2' },
  });
  const settings = z.object(clusterShape).parse({
    version: '1.35.8',
    endpoint: '192.0.2.1',
    podSubnet: '10.244.0.0/16',
    serviceSubnet: '10.96.0.0/12',
    apiServer: { extraArgs },
  });
  const config = buildInitConfig({ settings, machine: { name: 'a', address: '192.0.2.2' }, controlPlanes: [] });
  expect(parseAllDocuments(config)[1]?.toJS().apiServer.extraArgs).toEqual([
    ...issuers.map((value) => ({ name: 'service-account-issuer', value })),
    { name: 'v', value: '2' },
  ]);
});

test('a flag that takes its values in one argument is no list', () => {
  const { error } = kubeadmSettings.safeParse({ apiServerExtraArgs: { 'api-audiences': ['a', 'b'] } });
  expect(error?.issues).toMatchObject([
    { path: ['apiServerExtraArgs', 'api-audiences'], params: { fix: expect.stringContaining('commas') } },
  ]);
});

test('no issuer of the list can also be that of users', () => {
  const flags = 'apiServerExtraArgs: { service-account-issuer: [https://a.test, https://b.test] }';
  const oidc = 'oidc: [{ issuer: https://b.test, audiences: [k8s] }]';
  const problems = checkLayers({
    all: `versions: { kubernetes: 1.35.8 }, kubeadm: { ${flags} }, security: { ${oidc} }`,
  });
  expect([...new Set(problems.map(({ message }) => message))]).toEqual([
    "is the issuer of the cluster's service account tokens",
  ]);
});

test.each([
  [
    'kubelet: { evictionHard: { memory.available: 500Mi } }',
    'eviction-defaults',
    'nodefs.available, nodefs.inodesFree',
  ],
  [
    'apiServerExtraArgs: { service-account-issuer: "https://a.test,https://b.test" }',
    'issuer-with-comma',
    'one issuer',
  ],
])('%s is the fault %s', (settings, id, text) => {
  expect(checkLayers({ all: `kubeadm: { ${settings} }` }).filter(({ host }) => host === 'mn01')).toMatchObject([
    { severity: 'note', faultId: id, message: expect.stringContaining(text) },
  ]);
});
