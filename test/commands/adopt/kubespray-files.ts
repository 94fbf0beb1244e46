import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { cacheDir } from '../../lab/layout.ts';
import { runAnsible } from '../../support/ansible.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { addresses, runtimeSpec } from './sandbox-cluster.ts';

/** Renders Kubespray's templates with Ansible, from a clone of its repository that has the tags. */

export const kubesprayCheckout = process.env['KONVERGE_KUBESPRAY'];

const git = (...args: readonly string[]): Buffer =>
  execFileSync('git', ['-C', kubesprayCheckout ?? '', ...args], { maxBuffer: 2 ** 28 });

/** Lists the newest tag of each minor release from 2.28 on. */
export function listReleases(): readonly string[] {
  const tags = git('tag', '--sort=version:refname').toString().split('\n');
  const byMinor = new Map(tags.map((tag) => [Number(/^v2\.(\d+)\.\d+$/.exec(tag)?.[1] ?? 0), tag]));
  return [...byMinor].flatMap(([minor, tag]) => (minor >= 28 ? tag : []));
}

const install = `
[ ! -e "$1/complete" ] || exit 0
rm -rf "$1"
MAMBA_ROOT_PREFIX=$1.mamba micromamba create --yes --quiet --no-rc --override-channels --channel conda-forge \\
  --no-deps --prefix "$1" ansible=12.0.0 netaddr
rm -rf "$1.mamba"
touch "$1/complete"
`;

/** Returns a directory with Ansible's collections and the Python module netaddr. */
function installCollections(): string {
  const prefix = join(cacheDir, 'ansible-12.0.0-collections');
  if (!existsSync(join(prefix, 'complete')))
    execFileSync('flock', [`${prefix}.lock`, 'sh', '-ec', install, 'sh', prefix]);
  return prefix;
}

/** What Kubespray's tasks would have found out about a host. */
const facts = (address: string) => ({
  ansible_default_ipv4: { address },
  ansible_os_family: 'Debian',
  ansible_distribution: 'Debian',
  ansible_architecture: 'x86_64',
  ansible_system: 'Linux',
  main_ip: address,
  main_access_ip: address,
  main_ips: [address],
  main_access_ips: [address],
});

const computedVars = {
  ansible_connection: 'local',
  apiserver_sans: [
    'kubernetes',
    'localhost',
    '127.0.0.1',
    '::1',
    'fd00::1:1',
    'lb-apiserver.kubernetes.local',
    'cp',
    addresses.cp,
  ],
  containerd_default_base_runtime_spec: runtimeSpec,
  etcd_cluster_is_healthy: { rc: 0 },
  kube_encrypt_token: 'k'.repeat(32),
  kube_resolv_conf: '/etc/resolv.conf',
  kubelet_cgroup_driver: 'systemd',
  nginx_conf: { checksum: '0' },
  ssl_ca_dirs: [],
};

const group = (...names: readonly string[]) => ({ hosts: Object.fromEntries(names.map((name) => [name, {}])) });

const inventory = {
  all: {
    vars: computedVars,
    hosts: Object.fromEntries(Object.entries(addresses).map(([name, address]) => [name, facts(address)])),
  },
  etcd: group('cp', 'worker', 'member'),
  kube_control_plane: group('cp'),
  kube_node: group('worker'),
  k8s_cluster: group('cp', 'worker'),
};

/** Unpacks a release. `render` returns the files of each host, for the sample inventory with these vars. */
export async function unpackRelease(tag: string) {
  const folder = await tempDir();
  execFileSync('tar', ['-x', '-C', folder], { input: git('archive', tag) });
  const read = (path: string): string => readFileSync(join(folder, path), 'utf8');
  copyFileSync(join(import.meta.dirname, 'kubespray-files.yml'), join(folder, 'render.yml'));
  writeFileSync(join(folder, 'inventory/sample/hosts.json'), JSON.stringify(inventory));
  // CoreDNS's Deployment looks up another template of its role.
  symlinkSync('roles/kubernetes-apps/ansible/templates', join(folder, 'templates'));
  const collections = installCollections();
  async function render(vars: string, kubernetes: string) {
    // The hardening guide means this var only for workers.
    const forWorkers = "kubelet_static_pod_path: \"{{ kube_manifest_dir if inventory_hostname == 'cp' else '' }}\"";
    writeFileSync(join(folder, 'vars.yml'), vars.replace(/^kubelet_static_pod_path: ""/m, forWorkers));
    const extra = ['-e', '@vars.yml', '-e', `output=${folder} kube_version=${kubernetes}`];
    const args = ['-i', 'inventory/sample/hosts.json', ...extra, '--tags', 'render', '--skip-tags', 'always'];
    await runAnsible('ansible-playbook', [...args, 'render.yml'], {
      cwd: folder,
      env: { PYTHONPATH: collections, ANSIBLE_COLLECTIONS_PATH: collections, ANSIBLE_CACHE_PLUGIN: 'memory' },
    }).catch((error: unknown) => {
      const { stdout, stderr } = z.object({ stdout: z.string(), stderr: z.string() }).parse(error);
      throw new Error(`${stdout}${stderr}`);
    });
    return (host: string) => z.record(z.string(), z.string()).parse(JSON.parse(read(`${host}.json`)));
  }
  return {
    render,
    /** The minor version of Kubernetes that the release installs by default. */
    minor: /\[kubernetes\]\(.*\) v?(1\.\d+)/.exec(read('README.md'))?.[1] ?? '',
    /** The vars of the hardening guide. */
    hardening: /```yaml\n([^`]+)```/.exec(read('docs/operations/hardening.md'))?.[1] ?? '',
  };
}
