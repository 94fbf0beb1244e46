import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../e2e/leaving.ts';
import { changed, lab, labInventory, on, playbook, type SiteRun, site } from '../e2e/site.ts';
import { build } from '../lab/artefact.ts';
import { kubernetes as programs } from '../lab/artefacts.ts';
import { kubernetes, pauseImage, vm, vmNetwork } from '../lab/layout.ts';
import { serveServices, services } from './services-api.ts';

/**
 * What containers cannot show of a reset: volumes of NFS, and virtual services of IPVS, on a kernel that has both. No cluster is built for it,
 * which takes the virtual machine three quarters of an hour. What a worker has of one is made by the real programs all the same: its keys by
 * kubeadm; a pod with a volume by the kubelet, which finds no API; rules and virtual services by kube-proxy, which asks a stand-in of one.
 */

const run = (command: string, input?: string | Buffer): string => on(vm.name, command, input);
const well = { code: 0, failures: [] };
const worker = [...labInventory('vm-worker'), '--limit', vm.name];
const reset = (...words: readonly string[]): SiteRun =>
  playbook('playbooks/reset.ts', ...worker, '--whole-cluster', '--yes', vm.name, ...words);

const stored = '/srv/precious';
const manifest = '/etc/kubernetes/manifests/theirs.yaml';
const volume = (): string => run("awk '$3 ~ /^nfs4?$/ { print $2 }' /proc/mounts");
const proxied = [services.kubernetes, services.shop, `${vm.address}:${services.nodePort}`];

/** All that is not Kubernetes'. Chains that hold nothing are left out: iptables makes them when it is asked, and counters. */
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
    `find ${stored} /etc/firewalld /etc/keepalived /etc/containers /etc/exports -type f -exec sha256sum {} + | sort`,
  ),
});
let before: ReturnType<typeof neighbours>;

beforeAll(() => {
  process.env['KONVERGE_LAB_VM_WITH'] = 'neighbours';
  lab('vm', 'down');
  lab('vm', 'up');
});

afterAll(() => void lab('vm', 'down'));

it('a machine serves NFS, and has rules of firewalld, a network of podman, virtual services of keepalived', () => {
  run(`mkdir -p ${stored}/deep && echo data >${stored}/file && echo more >${stored}/deep/file`);
  run(`echo '${stored} *(rw,no_root_squash,no_subtree_check)' >/etc/exports && exportfs -a`);
  run("firewall-cmd --add-rich-rule='rule family=ipv4 source address=192.0.2.7 drop'");
  run(`podman run --detach --name theirs --publish 8081:80 --tls-verify=false ${pauseImage}`);
  // One of them on an address of the host, and a port that a Service could have.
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

it('becomes a worker with a pod that has a volume of NFS, and services by IPVS', async () => {
  const tags = 'package-repos,swap,runc,containerd,crictl,kube-packages';
  expect(site(...worker, '--tags', tags)).toMatchObject(well);
  run(`mkdir -p $(dirname ${manifest}) && cat >${manifest}`, pod);
  run('cat >/root/kubeadm.yaml', kubeadmConfig);
  for (const phase of ['certs ca', 'kubeconfig kubelet', 'kubelet-start']) {
    run(`kubeadm init phase ${phase} --config /root/kubeadm.yaml`);
  }
  await startProxy();
  await until('the pod has its volume', 300, () => volume() !== '');
});

const pod = `apiVersion: v1
kind: Pod
metadata: { name: theirs }
spec:
  hostNetwork: true
  containers:
    - { name: theirs, image: "${pauseImage}", volumeMounts: [{ name: data, mountPath: /data }] }
  volumes:
    - { name: data, nfs: { server: ${vm.address}, path: ${stored} } }
`;

const kubeadmConfig = `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: ${vm.address} }
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v${kubernetes.own}
`;

/** Until it has made the virtual services. It leaves those of others alone, as it must be told to. */
async function startProxy(): Promise<void> {
  const api = await serveServices();
  const program = join(await build(programs), kubernetes.own, 'kube-proxy');
  run('cat >/root/kube-proxy && chmod +x /root/kube-proxy', readFileSync(program));
  const words = `--master http://${vmNetwork.gateway}:${api.port} --hostname-override ${vm.name} --conntrack-max-per-core 0`;
  const mode = `--proxy-mode ipvs --ipvs-exclude-cidrs 192.0.2.0/24,${vm.address}/32`;
  run(`systemd-run --unit kube-proxy /root/kube-proxy ${words} ${mode}`);
  await until('services by IPVS', 300, () => {
    const made = run('ipvsadm -Sn');
    return proxied.every((address) => made.includes(address));
  });
  run('systemctl stop kube-proxy');
  api.end();
}

it('is not reset while a program uses that volume, and no file on it is changed', () => {
  const mounted = volume();
  run(`systemd-run --unit backup --working-directory=${mounted} sleep infinity`);
  // Whether a volume is let go of when its pod has ended cannot be known before.
  expect(reset('--check')).toMatchObject(well);
  expect(run('systemctl is-active kubelet')).toBe('active');
  const refused = reset();
  expect(refused.code).toBe(2);
  expect(refused.failures[0]?.error.message).toContain(mounted);
  expect(changed(refused)).toEqual([]);
  expect(volume()).toBe(mounted);
  expect(neighbours().files).toBe(before.files);
  expect(run('ls /etc/kubernetes /var/lib/kubelet')).toMatch(/kubelet\.conf[^]*config\.yaml/);
});

it('and then what is Kubernetes’ own is gone, and everything else as it was', () => {
  run('systemctl stop backup');
  expect(reset()).toMatchObject(well);
  expect(neighbours()).toEqual(before);
  expect(run('find /etc/kubernetes /var/lib/kubelet -type f; ipset list -n')).toBe(manifest);
  expect(run(`cat ${manifest}`)).toBe(pod.trim());
});

it('a second reset changes nothing', () => {
  const again = reset();
  expect(again).toMatchObject(well);
  expect(changed(again)).toEqual([]);
});
