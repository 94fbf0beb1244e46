import { expect, test } from 'vitest';
import { networkingGuard } from '../../../../cluster/features/kubeadm/networking-guard.ts';
import { clusterVars } from '../../../../cluster/vars.ts';

const networking = { podSubnet: '10.244.0.0/16', serviceSubnet: '10.96.0.0/12', dnsDomain: 'cluster.local' };
const stored = { kind: 'ClusterConfiguration', controlPlaneEndpoint: 'api.test:6443', networking };
const configMap = JSON.stringify({ data: { ClusterConfiguration: JSON.stringify(stored) } });

async function check(cluster: object, response = configMap) {
  const vars = clusterVars.parse({
    cluster: { ...networking, ...cluster },
    versions: { kubernetes: '1.34.3' },
  });
  const hosts = ['mn01', 'mn02'].map((name) => ({ name, address: '192.0.2.1', groups: ['controlPlane'], vars }));
  const problems = await networkingGuard.check({ hosts, read: async (_, probe) => probe.parse(Buffer.from(response)) });
  return problems.map(({ message }) => message);
}

test.each([
  ['podSubnet', '10.245.0.0/16'],
  ['serviceSubnet', '10.97.0.0/16'],
  ['dnsDomain', 'other.local'],
])('another %s is refused once', async (name, value) => {
  expect(await check({ [name]: value })).toEqual([
    expect.stringMatching(`: cluster.${name} would change from \\S+ to ${value}$`),
  ]);
});

test('the same settings pass, and so does a host without an API server', async () => {
  expect(await check({})).toEqual([]);
  expect(await check({ dnsDomain: 'other.local' }, '')).toEqual([]);
});
