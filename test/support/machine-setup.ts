import { existsSync } from 'node:fs';
import { installPackages } from '../image/install-packages.ts';
import { installOldestBash } from './shells.ts';

/** Binaries that the tests run, and their Debian packages. */
const programs: Readonly<Record<string, string>> = {
  '/usr/bin/apt-ftparchive': 'apt-utils',
  '/usr/bin/busybox': 'busybox',
  '/usr/bin/bzip2': 'bzip2',
  '/usr/bin/certbot': 'certbot',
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
  '/usr/bin/mariadb': 'mariadb-client-core',
  '/usr/bin/mariadb-dump': 'mariadb-client',
  '/usr/bin/openssl': 'openssl',
  '/usr/bin/pebble': 'pebble',
  '/usr/bin/php': 'php-cli',
  '/usr/bin/podman': 'podman',
  '/usr/bin/podman-compose': 'podman-compose',
  '/usr/bin/python3': 'python3',
  '/usr/bin/rpmbuild': 'rpm',
  '/usr/bin/shellcheck': 'shellcheck',
  '/usr/bin/skopeo': 'skopeo',
  '/usr/bin/socat': 'socat',
  '/usr/bin/ssh': 'openssh-client',
  '/usr/bin/sshfs': 'sshfs',
  '/usr/bin/sudo': 'sudo',
  '/usr/bin/time': 'time',
  '/usr/bin/unshare': 'util-linux',
  '/usr/bin/unzip': 'unzip',
  '/usr/bin/wget': 'wget',
  '/usr/bin/xz': 'xz-utils',
  '/usr/bin/zip': 'zip',
  '/usr/bin/zstd': 'zstd',
  // Without it, podman 5 fails to remove a container of a Compose project.
  '/usr/lib/podman/aardvark-dns': 'aardvark-dns',
  '/usr/lib/postgresql': 'postgresql',
  '/usr/lib/python3/dist-packages/psycopg2': 'python3-psycopg2',
  '/usr/lib/python3/dist-packages/pymysql': 'python3-pymysql',
  '/usr/lib/python3/dist-packages/yaml': 'python3-yaml',
  '/usr/lib/systemd/systemd': 'systemd',
  '/usr/sbin/apache2': 'apache2-bin',
  '/usr/sbin/dnsmasq': 'dnsmasq-base',
  '/usr/sbin/firewalld': 'firewalld',
  '/usr/sbin/haproxy': 'haproxy',
  '/usr/sbin/ip': 'iproute2',
  '/usr/sbin/iptables': 'iptables',
  '/usr/sbin/ethtool': 'ethtool',
  '/usr/sbin/keepalived': 'keepalived',
  // Unlike mariadb-server, it has no service and creates no account.
  '/usr/sbin/mariadbd': 'mariadb-server-core',
  '/usr/sbin/nft': 'nftables',
  '/usr/sbin/nginx': 'nginx-light',
  '/usr/sbin/setcap': 'libcap2-bin',
  '/usr/sbin/sshd': 'openssh-server',
  '/usr/sbin/ufw': 'ufw',
  // The path of ensurepip depends on the version of Python.
  '/var/lib/dpkg/info/python3-venv.list': 'python3-venv',
};

export const testPackages: readonly string[] = Object.values(programs);

/** Without a font, Chromium would draw and measure placeholder boxes. */
export const chromiumPackages: readonly string[] = ['chromium', 'fonts-dejavu-core'];

/** Installs missing packages before any test starts. */
export function setup(): void {
  installPackages(Object.entries(programs).flatMap(([path, name]) => (existsSync(path) ? [] : [name])));
  installOldestBash();
}
