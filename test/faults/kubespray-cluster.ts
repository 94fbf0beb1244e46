import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { $ } from 'zx/core';
import { lab, ssh } from '../e2e/site.ts';
import { artefactPath } from '../lab/artefact.ts';
import { kubernetes as kubernetesPrograms } from '../lab/artefacts.ts';
import {
  type ContainerName,
  containerHosts,
  containerPrefix,
  keyPath,
  kubernetes,
  mirror,
  network,
  stateDir,
  users,
} from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import { podman } from '../lab/podman.ts';
import { programs, suppliedVersions } from '../lab/programs.ts';
import { newestVersions } from '../lab/releases.ts';
import { hostsOf, type Shape } from '../lab/shape.ts';

/** Builds a cluster on lab hosts with the real Kubespray. See "Kubespray" in test/lab/README.md. */

export const kubesprayCheckout = process.env['KONVERGE_KUBESPRAY'];

type Groups = Pick<Shape, 'controlPlane' | 'workers'>;

const directory = join(stateDir, 'kubespray');
const inventoryPath = join(directory, 'hosts.json');
const varsPath = join(directory, 'overrides.json');
const logPath = join(directory, 'ansible.log');
const downloads = { local: join(directory, 'downloads'), onHosts: '/opt/lab-downloads' };
const nginx = { repository: `${mirror.registry}/library/nginx`, tag: 'debian' };

const calicoFile = (version: string, name: string): string => join(programs?.folder ?? '', 'calico', version, name);
const calicoVersion = suppliedVersions('calico').findLast((version) => existsSync(calicoFile(version, 'calicoctl')));

/** Whether KONVERGE_LAB_PROGRAMS has what Kubespray's default network and DNS need. */
export const hasDefaultPrograms: boolean =
  calicoVersion !== undefined && ['crictl', 'dns-autoscaler'].every((name) => suppliedVersions(name).length > 0);

function inCheckout(path: string): string {
  if (kubesprayCheckout === undefined) throw new Error('set KONVERGE_KUBESPRAY to a checkout of Kubespray v2.30.0');
  return resolve(kubesprayCheckout, path);
}

function fromMirror(name: string, kind: 'binary' | 'archive', version = newestVersions()[name], release = name) {
  const checksum = overrides.checksums[`${release}-${version}`];
  if (typeof checksum !== 'object') throw new Error(`the lab's mirror has no ${release}`);
  return { [`${name}_version`]: version, [`${name}_${kind}_checksum`]: `sha256:${checksum.amd64}` };
}

function checksumOf(name: string): string {
  const content = readFileSync(join(downloads.local, name));
  return `sha256:${createHash('sha256').update(content).digest('hex')}`;
}

const fromFile = (name: string, kind: 'binary' | 'archive') => ({
  [`${name}_download_url`]: `file://${downloads.onHosts}/${name}`,
  [`${name}_${kind}_checksum`]: checksumOf(name),
});

/** Kubespray takes Calico's CRDs from the archive of its source. The release's manifest has the same ones. */
async function addCalicoDownloads(version: string): Promise<void> {
  cpSync(calicoFile(version, 'calicoctl'), join(downloads.local, 'calicoctl'));
  const documents = readFileSync(calicoFile(version, 'calico.yaml'), 'utf8').split(/^---\n/m);
  const crds = documents.filter((text) => /^kind: CustomResourceDefinition$/m.test(text));
  const folder = join(directory, 'calico/libcalico-go/config/crd');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'crds.yaml'), crds.join('---\n'));
  await $({ cwd: directory })`tar -czf ${join(downloads.local, 'calico_crds')} calico`;
}

/** Kubespray's own Calico and DNS autoscaler, from the lab's builds. */
const withDefaultPrograms = (version: string) => ({
  ...fromMirror('crictl', 'binary'),
  quay_image_repo: mirror.registry,
  calico_version: version,
  ...fromFile('calicoctl', 'binary'),
  calico_crds_download_url: `file://${downloads.onHosts}/calico_crds`,
  calico_crds_archive_checksums: { no_arch: { [version]: checksumOf('calico_crds') } },
});

/** Without those programs, the caller installs the stub of Calico. */
const withStubs = () => ({ ...fromFile('crictl', 'binary'), kube_network_plugin: 'cni', enable_dns_autoscaler: false });

/** Every difference from Kubespray's sample inventory. */
const kubesprayOverrides = () => ({
  // The tests need a version that can be upgraded, and an encryption key.
  kube_version: kubernetes.previousPatch,
  kube_encrypt_secret_data: true,
  // The lab has no internet, and its builds have their own versions and checksums.
  github_url: overrides.mirror.releases,
  ...fromMirror('containerd', 'archive'),
  ...fromMirror('runc', 'binary'),
  ...fromMirror('etcd', 'binary'),
  ...fromMirror('cni', 'binary', newestVersions()['cniPlugins'], 'cni-plugins'),
  ...fromFile('kubeadm', 'binary'),
  ...fromFile('kubectl', 'binary'),
  ...fromFile('kubelet', 'binary'),
  ...fromFile('nerdctl', 'archive'),
  ...(hasDefaultPrograms && calicoVersion !== undefined ? withDefaultPrograms(calicoVersion) : withStubs()),
  kube_image_repo: mirror.registry,
  coredns_image_repo: `${mirror.registry}/coredns`,
  nginx_image_repo: nginx.repository,
  nginx_image_tag: nginx.tag,
  containerd_registries_mirrors: [
    // Kubespray's default entry, which a longer list would otherwise replace.
    { prefix: 'docker.io', mirrors: [{ host: 'https://registry-1.docker.io', capabilities: ['pull', 'resolve'] }] },
    { prefix: mirror.registry, mirrors: [{ host: `http://${mirror.registry}`, capabilities: ['pull', 'resolve'] }] },
  ],
  // The mirror lacks apparmor, bash-completion, mergerfs, software-properties-common and xfsprogs.
  pkgs: Object.fromEntries(
    'apt-transport-https conntrack curl ebtables gnupg ipset iptables openssl rsync socat unzip'
      .split(' ')
      .map((name) => [name, []]),
  ),
  // NodeLocal DNS needs a dummy interface, which the machine's kernel may lack.
  enable_nodelocaldns: false,
  // The kernel has no IPVS, and may ship no configuration file for kubeadm to read.
  kube_proxy_mode: 'iptables',
  kubeadm_ignore_preflight_errors: overrides.kubeadm.ignorePreflightErrors,
  // The lab has no other name server.
  upstream_dns_servers: [network.mirror],
  // A container may not set nf_conntrack_max, lower its OOM score, or raise the machine's limit of open files.
  kube_proxy_conntrack_max_per_core: 0,
  containerd_extra_runtime_args: { restrict_oom_score_adj: true },
  containerd_limit_open_file_num: 20_000,
  containerd_base_runtime_spec_rlimit_nofile: 16_384,
  // Kubespray would set kernel.* and vm.* for the whole machine.
  kubelet_protect_kernel_defaults: false,
});

const group = (names: readonly ContainerName[]) => ({
  hosts: Object.fromEntries(
    names.map((name) => [name, { ip: containerHosts[name].address, ansible_host: containerHosts[name].address }]),
  ),
});

/** Wipes the hosts, gives them Python and the files that the mirror lacks, and writes the inventory. */
export async function prepareKubespray(groups: Groups): Promise<void> {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(downloads.local, { recursive: true });
  cpSync(inCheckout('inventory/sample/group_vars'), join(directory, 'group_vars'), { recursive: true });
  const script = join(import.meta.dirname, 'kubespray-downloads.sh');
  const binaries = join(artefactPath(kubernetesPrograms), kubernetes.previousPatch);
  const args = [binaries, `${nginx.repository}:${nginx.tag}`, downloads.onHosts];
  await podman({ cwd: downloads.local })`bash ${script} ${args}`;
  if (calicoVersion !== undefined) await addCalicoDownloads(calicoVersion);

  const { controlPlane, workers = [] } = groups;
  const inventory = { kube_control_plane: group(controlPlane), etcd: group(controlPlane), kube_node: group(workers) };
  writeFileSync(inventoryPath, JSON.stringify(inventory));
  writeFileSync(varsPath, JSON.stringify(kubesprayOverrides()));

  lab('reset', ...hostsOf(groups));
  for (const name of hostsOf(groups)) {
    await podman`podman cp ${downloads.local} ${`${containerPrefix}${name}:${downloads.onHosts}`}`;
    ssh(name, `apt-get update && apt-get install --yes python3 ${downloads.onHosts}/*.deb`);
    // Podman mounts this file, and Ansible replaces it by renaming.
    ssh(name, 'cp /etc/resolv.conf /etc/resolv.lab && umount /etc/resolv.conf && mv /etc/resolv.lab /etc/resolv.conf');
  }
}

/** Runs cluster.yml on the prepared hosts, with more arguments for ansible-playbook. Returns the wall time in seconds. */
export async function runKubespray(...args: readonly string[]): Promise<number> {
  // Cached facts and SSH connections must not outlast the hosts.
  const env = {
    ...process.env,
    ANSIBLE_CACHE_PLUGIN_CONNECTION: join(directory, 'facts'),
    ANSIBLE_SSH_CONTROL_PATH_DIR: join(directory, 'ssh'),
  };
  const options = ['-i', inventoryPath, '-e', `@${varsPath}`, '--become', '-u', users.sudoer, '--private-key', keyPath];
  const run = $({ cwd: inCheckout('.'), env, nothrow: true });
  const result = await run`ansible-playbook cluster.yml ${options} ${args} </dev/null >>${logPath} 2>&1`;
  if (result.exitCode !== 0) throw new Error(`ansible-playbook exited with ${result.exitCode}; see ${logPath}`);
  return result.duration / 1000;
}
