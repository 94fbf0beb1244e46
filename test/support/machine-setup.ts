import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';

/** Binaries that the tests run, and their Debian packages. */
const programs: Readonly<Record<string, string>> = {
  '/usr/bin/apt-ftparchive': 'apt-utils',
  '/usr/bin/busybox': 'busybox',
  '/usr/bin/bzip2': 'bzip2',
  '/usr/bin/createrepo_c': 'createrepo-c',
  '/usr/bin/curl': 'curl',
  '/usr/bin/dnf': 'dnf',
  '/usr/bin/doas': 'opendoas',
  '/usr/bin/docker-registry': 'docker-registry',
  '/usr/bin/etcd': 'etcd-server',
  '/usr/bin/etcdctl': 'etcd-client',
  '/usr/bin/getfacl': 'acl',
  '/usr/bin/getfattr': 'attr',
  '/usr/bin/git': 'git',
  '/usr/bin/gpg': 'gnupg',
  '/usr/bin/jq': 'jq',
  '/usr/bin/kubectl': 'kubernetes-client',
  '/usr/bin/openssl': 'openssl',
  '/usr/bin/podman': 'podman',
  '/usr/bin/podman-compose': 'podman-compose',
  '/usr/bin/python3': 'python3',
  '/usr/bin/rpmbuild': 'rpm',
  '/usr/bin/shellcheck': 'shellcheck',
  '/usr/bin/skopeo': 'skopeo',
  '/usr/bin/socat': 'socat',
  '/usr/bin/ssh': 'openssh-client',
  '/usr/bin/sudo': 'sudo',
  '/usr/bin/unshare': 'util-linux',
  '/usr/bin/unzip': 'unzip',
  '/usr/bin/wget': 'wget',
  '/usr/bin/xz': 'xz-utils',
  '/usr/bin/zip': 'zip',
  '/usr/bin/zstd': 'zstd',
  '/usr/lib/postgresql': 'postgresql',
  '/usr/lib/python3/dist-packages/yaml': 'python3-yaml',
  '/usr/lib/python3.11/ensurepip': 'python3-venv',
  '/usr/lib/systemd/systemd': 'systemd',
  '/usr/sbin/dnsmasq': 'dnsmasq-base',
  '/usr/sbin/firewalld': 'firewalld',
  '/usr/sbin/haproxy': 'haproxy',
  '/usr/sbin/ip': 'iproute2',
  '/usr/sbin/iptables': 'iptables',
  '/usr/sbin/keepalived': 'keepalived',
  '/usr/sbin/nft': 'nftables',
  '/usr/sbin/nginx': 'nginx-light',
  '/usr/sbin/setcap': 'libcap2-bin',
  '/usr/sbin/sshd': 'openssh-server',
  '/usr/sbin/ufw': 'ufw',
};

// policy-rc.d(8) keeps the packages from starting their daemons during installation.
const install = `
set -eu
export DEBIAN_FRONTEND=noninteractive
policy=/usr/sbin/policy-rc.d
if [ ! -e $policy ]; then
  printf '#!/bin/sh\\nexit 101\\n' >$policy
  chmod 755 $policy
  trap 'rm -f $policy' EXIT
fi
apt-get -qq update
apt-get -qq install -y --no-install-recommends "$@"
`;

/** Installs missing packages before any test starts. @throws Error with the install command if not run as root */
export function setup(): void {
  const missing = Object.entries(programs).flatMap(([path, name]) => (existsSync(path) ? [] : [name]));
  if (missing.length === 0) return;
  if (process.getuid?.() !== 0) throw new Error(`the tests need: sudo apt-get install ${missing.join(' ')}`);
  process.stdout.write(`installing ${missing.join(' ')} …\n`);
  const run = spawnSync('sh', ['-c', install, 'sh', ...missing], { encoding: 'utf8' });
  if (run.status !== 0)
    throw new Error(`this machine could not be prepared for the tests:\n${run.stdout}${run.stderr}`);
}
