import { join } from 'node:path';
import { sh } from '../../lib/script/sh.ts';
import { debRepository } from '../support/package-fixtures.ts';
import { runOn } from '../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../support/sandbox.ts';

const installed = (name: string, version: string): string =>
  `Package: ${name}\nStatus: install ok installed\nVersion: ${version}\nArchitecture: all\nMaintainer: Test\nDescription: test\n\n`;

/** The files that the examples find. They replace whatever differs between test machines. */
const files: Readonly<Record<string, string>> = {
  '/etc/passwd':
    'root:x:0:0::/root:/bin/sh\nwww-data:x:33:33::/var/www:/bin/sh\nshop:x:1000:1000::/srv/home:/bin/sh\n_apt:x:42:33::/:/bin/false\n',
  '/etc/group': 'root:x:0:\nsudo:x:27:\nwww-data:x:33:\nshop:x:1000:\n',
  '/etc/hostname': 'debian\n',
  '/etc/timezone': 'Etc/UTC\n',
  '/etc/fstab': '',
  '/etc/aliases': 'root: admin@example.com\n',
  '/etc/shop/shop.conf': 'port = 80\n',
  '/etc/redis/redis.conf': 'port 6380\n',
  '/etc/shop/tls.key': '',
  '/etc/shop/allow': '',
  '/etc/shop/feeds': 'http://example.com/news\n',
  '/etc/shop/license': 'trial\n',
  '/etc/ssh/sshd_config': 'PermitRootLogin yes\n',
  '/etc/mysql/mariadb.conf.d/50-server.cnf': '[mysqld]\nmax_connections = 100\n',
  '/etc/docker/daemon.json': '{ "debug": true, "ipv6": true }\n',
  '/etc/prometheus/prometheus.yml': 'global:\n  scrape_interval: 1m\n',
  '/etc/containers/containers.conf': '[engine]\nevents_logger = "journald"\n',
  '/srv/www/old.html': '',
  '/srv/cache/index': '',
  '/var/lib/dpkg/status': installed('telnet', '0.17') + installed('openssl', '3.0.16'),
};

/** A sandbox with the state that the examples of the resource reference start from. systemctl and docker are stubs. */
export async function exampleHost(): Promise<Sandbox> {
  const host = await sandbox({
    folders: ['/srv', '/run', '/usr/local/sbin', '/sys/module', '/etc/ufw', '/etc/apt', '/var/cache/apt'],
    mounted: {
      '/proc/sys/vm/swappiness': '60\n',
      '/proc/swaps': 'Filename Type Size Used Priority\n/swapfile file 1024 0 -2\n',
    },
    uts: true,
  });
  await Promise.all(Object.entries(files).map(([path, content]) => host.put(path, content)));
  await host.put('/usr/local/sbin/systemctl', '#!/bin/sh\n[ "$1" != show ] || echo LoadState=not-found\n', 0o755);
  await host.put('/usr/local/sbin/docker', '#!/bin/sh\n', 0o755);
  const repository = await debRepository(join(host.memory, 'apt'), [{ name: 'openssl', version: '3.0.17' }]);
  const prepare = sh`set -e
cp -r ${repository} /srv/packages
mkdir /etc/apt/apt.conf.d /etc/apt/preferences.d /etc/apt/sources.list.d
echo 'deb [trusted=yes] file:/srv/packages ./' >/etc/apt/sources.list
cp /usr/share/ufw/ufw.conf /usr/share/ufw/iptables/*.rules /etc/ufw
rm -rf /var/lib/konverge /var/lib/apt/lists/*
ln -sf /usr/share/zoneinfo/Etc/UTC /etc/localtime
hostname debian`;
  const { code, stderr } = await runOn('dash', prepare, host.environment);
  if (code !== 0) throw new Error(`cannot prepare the host: ${stderr.toString()}`);
  return host;
}
