/* evidence
needs: VM
covers: [kube/network, playbooks/reset.ts, roles/kubeadm-reset]
proves:
  Reset next to NFS, IPVS, firewalld and podman: hosts without a cluster
*/

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { waitUntil } from '../e2e/leaving.ts';
import { changed, lab, labInventory, playbook, type SiteRun, site, ssh } from '../e2e/site.ts';
import { build } from '../lab/artefact.ts';
import { kubernetes as programs } from '../lab/artefacts.ts';
import { kubernetes, pauseImage, vm, vmNetwork } from '../lab/layout.ts';
import { serveServices, services } from './services-api.ts';

/**
 * Tests reset with NFS volumes and IPVS, which need a real kernel. Building a cluster on the VM is too slow, so the
 * worker's state is created directly: keys by kubeadm, a pod with a volume by a kubelet without an API server, and rules
 * and virtual services by kube-proxy against a stub API server.
 */

const run = (command: string, input?: string | Buffer): string => ssh(vm.name, command, input);
const succeeded = { code: 0, failures: [] };
const worker = [...labInventory('vm-worker'), '--limit', vm.name];
const reset = (...args: readonly string[]): SiteRun =>
  playbook('playbooks/reset.ts', ...worker, '--whole-cluster', '--yes', vm.name, ...args);

const exportDir = '/srv/precious';
const manifest = '/etc/kubernetes/manifests/theirs.yaml';
const volume = (): string => run("awk '$3 ~ /^nfs4?$/ { print $2 }' /proc/mounts");
const proxied = [services.kubernetes, services.shop, `${vm.address}:${services.nodePort}`];

/**
 * Reads the state that does not belong to Kubernetes. Omits counters, and empty chains, which iptables creates on demand.
 */
const neighbours = () => ({
  rules: run('nft --stateless list ruleset')
    .replaceAll(/\tchain \S+ \{\n\t\ttype .*\n\t\}\n/g, '')
    .replaceAll(/\n+/g, '\n')
    .replaceAll(/table \S+ \S+ \{\n\}\n?/g, '')
    .trim(),
  links: run('ip -j link'),
  virtualServices: run('ipvsadm -Sn'),
  container: run("podman inspect --format '{{.State.Pid}}' theirs"),
  files: run(
    `find ${exportDir} /etc/firewalld /etc/keepalived /etc/containers /etc/exports -type f -exec sha256sum {} + | sort`,
  ),
});
let before: ReturnType<typeof neighbours>;

beforeAll(() => {
  process.env['KONVERGE_LAB_VM_WITH'] = 'neighbours';
  lab('vm', 'down');
  lab('vm', 'up');
});

afterAll(() => void lab('vm', 'down'));

it('setup: the VM has NFS exports, firewalld rules, a podman network and keepalived virtual servers', () => {
  run(`mkdir -p ${exportDir}/deep && echo data >${exportDir}/file && echo more >${exportDir}/deep/file`);
  run(`echo '${exportDir} *(rw,no_root_squash,no_subtree_check)' >/etc/exports && exportfs -a`);
  run("firewall-cmd --add-rich-rule='rule family=ipv4 source address=192.0.2.7 drop'");
  run(`podman run --detach --name theirs --publish 8081:80 --tls-verify=false ${pauseImage}`);
  // One virtual server uses the host's address and a port in the NodePort range.
  run(
    'cat >/etc/keepalived/keepalived.conf && systemctl restart keepalived',
    ['192.0.2.10 80', `${vm.address} 30443`].map(virtualServer).join('\n'),
  );
  before = neighbours();
  expect(before.rules).toMatch(/192\.0\.2\.7[^]*NETAVARK/);
  expect(before.virtualServices.match(/^-A .*/gm)).toHaveLength(2);
});

const virtualServer = (address: string): string => `virtual_server ${address} {
  lb_algo rr
  lb_kind NAT
  protocol TCP
  real_server 192.0.2.21 80 {
  }
}
`;

it('setup: the VM becomes a worker with an NFS volume and IPVS services', async () => {
  const tags = 'package-repos,swap,runc,containerd,crictl,kube-packages';
  expect(site(...worker, '--tags', tags)).toMatchObject(succeeded);
  run(`mkdir -p $(dirname ${manifest}) && cat >${manifest}`, pod);
  run('cat >/root/kubeadm.yaml', kubeadmConfig);
  for (const phase of ['certs ca', 'kubeconfig kubelet', 'kubelet-start']) {
    run(`kubeadm init phase ${phase} --config /root/kubeadm.yaml`);
  }
  await startProxy();
  await waitUntil('the pod has its volume', 300, () => volume() !== '');
});

const pod = `apiVersion: v1
kind: Pod
metadata: { name: theirs }
spec:
  hostNetwork: true
  containers:
    - { name: theirs, image: "${pauseImage}", volumeMounts: [{ name: data, mountPath: /data }] }
  volumes:
    - { name: data, nfs: { server: ${vm.address}, path: ${exportDir} } }
`;

const kubeadmConfig = `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: ${vm.address} }
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v${kubernetes.default}
`;

/** Runs kube-proxy until it has created its virtual services. --ipvs-exclude-cidrs keeps it from deleting the others. */
async function startProxy(): Promise<void> {
  const api = await serveServices();
  const program = join(await build(programs), kubernetes.default, 'kube-proxy');
  run('cat >/root/kube-proxy && chmod +x /root/kube-proxy', readFileSync(program));
  const args = `--master http://${vmNetwork.gateway}:${api.port} --hostname-override ${vm.name} --conntrack-max-per-core 0`;
  const mode = `--proxy-mode ipvs --ipvs-exclude-cidrs 192.0.2.0/24,${vm.address}/32`;
  run(`systemd-run --unit kube-proxy /root/kube-proxy ${args} ${mode}`);
  await waitUntil('services by IPVS', 300, () => {
    const listing = run('ipvsadm -Sn');
    return proxied.every((address) => listing.includes(address));
  });
  run('systemctl stop kube-proxy');
  api.end();
}

it('reset is refused while a process uses the volume, and changes no file', () => {
  const mounted = volume();
  run(`systemd-run --unit backup --working-directory=${mounted} sleep infinity`);
  // A dry run cannot predict whether the volume will still be busy after its pod stops.
  expect(reset('--check')).toMatchObject(succeeded);
  expect(run('systemctl is-active kubelet')).toBe('active');
  const refused = reset();
  expect(refused.code).toBe(2);
  expect(refused.failures[0]?.error.message).toContain(mounted);
  expect(changed(refused)).toEqual([]);
  expect(volume()).toBe(mounted);
  expect(neighbours().files).toBe(before.files);
  expect(run('ls /etc/kubernetes /var/lib/kubelet')).toMatch(/kubelet\.conf[^]*config\.yaml/);
});

it('reset removes the Kubernetes state and preserves everything else', () => {
  run('systemctl stop backup');
  expect(reset()).toMatchObject(succeeded);
  expect(neighbours()).toEqual(before);
  expect(run('find /etc/kubernetes /var/lib/kubelet -type f; ipset list -n')).toBe(manifest);
  expect(run(`cat ${manifest}`)).toBe(pod.trim());
});

it('a second reset changes nothing', () => {
  const again = reset();
  expect(again).toMatchObject(succeeded);
  expect(changed(again)).toEqual([]);
});
