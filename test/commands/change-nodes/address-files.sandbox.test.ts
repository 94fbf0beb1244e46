import { expect, onTestFinished, test } from 'vitest';
import { replaceAddressInFiles } from '../../../commands/change-nodes/address-files.ts';
import { fakeFacts, host, realHosts } from '../../../entries/testing.ts';
import { sh, tasks } from '../../../lib/index.ts';
import { runOn, sessionOn, shells } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

const files = (ipv4: string, ipv6: string) => ({
  '/var/lib/kubelet/config.yaml': `address: ${ipv4}\nhealthzBindAddress: "${ipv6}"\nclusterDNS: [10.0.0.53, 110.0.0.5, "fd00::5:a"]\n`,
  '/var/lib/kubelet/kubeadm-flags.env': `KUBELET_KUBEADM_ARGS="--node-ip=${ipv4},${ipv6} --address=${ipv4}"\n`,
  '/etc/default/kubelet': `KUBELET_EXTRA_ARGS=--healthz-bind-address=${ipv6}\n`,
  '/etc/kubernetes/kubelet.conf': `server: https://${ipv4}:6443\n`,
  '/etc/kubernetes/manifests/kube-vip.yml': `kind: Pod\nmetadata: { name: vip }\nspec: { env: [{ name: bgp_routerid, value: ${ipv4} }] }\n`,
});

test.each(shells)('every file gets the new addresses, and similar addresses stay (%s)', async (shell) => {
  const box = await sandbox();
  onTestFinished(box.end);
  for (const [path, content] of Object.entries(files('10.0.0.5', 'fd00::5')))
    await runOn(shell, sh`mkdir -p "$(dirname ${path})" && cat >${path}`, box.environment, content);
  const view = host('wn01', '10.0.1.6');
  const hosts = realHosts([view], async () => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session: sessionOn(shell, box.environment),
    facts: fakeFacts(view),
  }));
  const step = tasks('move', (context) =>
    replaceAddressInFiles(context, '10.0.0.5', { address: '10.0.1.6', ipv6Address: 'fd00::6' }),
  );

  await hosts.run(step, 'wn01');
  for (const [path, content] of Object.entries(files('10.0.1.6', 'fd00::6')))
    expect((await runOn(shell, sh`cat ${path}`, box.environment)).stdout.toString()).toBe(content);
  expect((await hosts.run(step, 'wn01')).appliedChanges).toEqual([]);
});
