/* evidence
needs: VM
covers:
  [cluster/features/host, kube/kubeadm, playbooks/site.ts, playbooks/verify.ts, roles/chrony, roles/cni-plugins,
   roles/containerd, roles/crictl, roles/hostname, roles/kube-images, roles/kube-packages, roles/kube-proxy-config,
   roles/kubeadm-init, roles/kubeadm-join, roles/package-repos, roles/preflight, roles/runc, roles/swap, roles/sysctl,
   roles/verify]
proves:
  cgroup v2, IPVS, and recovery after a reboot: cluster with stubs
*/

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { waitUntil } from '../e2e/leaving.ts';
import { changed, lab, labInventory, playbook, site, ssh } from '../e2e/site.ts';
import { calicoManifestUrl, mirror, vm } from '../lab/layout.ts';
import { reboot } from './reboot.ts';

/** A single-node cluster on the VM, to test cgroup v2, IPVS and unattended recovery after a reboot. */

const run = (command: string): string => ssh(vm.name, command);
const kubectl = (args: string): string => run(`kubectl --kubeconfig /etc/kubernetes/admin.conf ${args}`);
const succeeded = { code: 0, failures: [] };
const hour = 3_600_000;

const folder = mkdtempSync(join(tmpdir(), 'konverge-vm-'));
const plugin = join(folder, 'calico.yaml');
const args = [...labInventory('vm'), '-e', 'network.plugin=manifest', '-e', `network.manifest.file=${plugin}`];

beforeAll(async () => {
  process.env['KONVERGE_LAB_VM_TIME'] = 'own';
  const text = await (await fetch(calicoManifestUrl)).text();
  writeFileSync(plugin, text.replaceAll('quay.io/calico', `${mirror.registry}/calico`));
  lab('vm', 'down');
  lab('vm', 'up');
});

afterAll(() => {
  lab('vm', 'down');
  rmSync(folder, { recursive: true });
});

it(
  'site builds a cluster on the VM',
  () => {
    expect(site(...args)).toMatchObject(succeeded);
    expect(kubectl('get nodes --no-headers').split(/ +/)).toMatchObject({ 0: vm.name, 1: 'Ready' });
  },
  3 * hour,
);

it('pods run in cgroup v2 with the systemd driver, and have their memory limit', () => {
  expect(run('stat -fc %T /sys/fs/cgroup')).toBe('cgroup2fs');
  const cgroup = run('cat /proc/$(pgrep -o coredns)/cgroup');
  expect(cgroup).toMatch(/^0::\/kubepods\.slice\/.*\.scope$/);
  // kubeadm limits CoreDNS to 170 MiB.
  expect(Number(run(`cat /sys/fs/cgroup${cgroup.replace('0::', '')}/memory.max`))).toBe(170 * 2 ** 20);
});

it('Services use IPVS', () => {
  const address = kubectl('get service kubernetes -o jsonpath={.spec.clusterIP}');
  expect(run('ip -o address show dev kube-ipvs0')).toContain(` ${address}/32 `);
  expect(run(`curl -sk https://${address}/readyz`)).toBe('ok');
});

it(
  'the node becomes Ready after a reboot without intervention',
  async () => {
    await reboot();
    // The Ready condition may predate the reboot, so also compare the boot id.
    const template = `jsonpath='{.status.nodeInfo.bootID} {.status.conditions[?(@.type=="Ready")].status}'`;
    const booted = run('cat /proc/sys/kernel/random/boot_id');
    await waitUntil('Ready', 3600, () => kubectl(`get node ${vm.name} -o ${template}`) === `${booted} True`);
    expect(playbook('playbooks/verify.ts', ...args, '-e', 'verify.seconds=300')).toMatchObject(succeeded);
  },
  2 * hour,
);

it(
  '--check reports no changes after the reboot',
  () => {
    const again = site(...args, '--check');
    expect(again).toMatchObject(succeeded);
    expect(changed(again)).toEqual([]);
  },
  hour,
);
