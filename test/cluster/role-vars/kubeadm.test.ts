import { expect, test } from 'vitest';
import { buildKubeadmVars } from '../../../cluster/features/kubeadm/index.ts';
import { hostSet } from '../../../lib/inventory/cluster.ts';
import { loadFixture } from '../../support/inventory.ts';

async function kubeProxy(more: string): Promise<unknown> {
  const { hosts } = await loadFixture({ files: { 'control-plane.yaml': more } });
  return hosts.flatMap((host) =>
    host.groups.includes('controlPlane') ? buildKubeadmVars(host, hostSet([])).kubeProxy : [],
  )[0];
}

const limit = 'sysctl: { net.netfilter.nf_conntrack_max: 2310720 }\n';

test('kube-proxy does not manage conntrack if sysctl sets nf_conntrack_max', async () => {
  expect(await kubeProxy(limit)).toEqual({ conntrack: { maxPerCore: 0, min: 0 } });
  expect(await kubeProxy('sysctl: { net/nf_conntrack_max: 9 }\n')).toEqual({ conntrack: { maxPerCore: 0, min: 0 } });
  const more = `${limit}kubeadm: { kubeProxy: { mode: ipvs, conntrack: { tcpCloseWaitTimeout: 1h } } }\n`;
  expect(await kubeProxy(more)).toEqual({
    mode: 'ipvs',
    conntrack: { maxPerCore: 0, min: 0, tcpCloseWaitTimeout: '1h' },
  });
});

test('kube-proxy keeps its conntrack defaults otherwise', async () => {
  expect(await kubeProxy('')).toEqual({});
});
