// The real MariaDB under a real systemd, with the unit and the option files that Debian's package has.

import { sh } from '../../../lib/index.ts';
import { systemdHost } from '../../lib/resources/services/daemons.ts';
import { mysqlData } from '../../support/mysql-server.ts';

const unit = `[Service]
Type=notify
User=mysql
RuntimeDirectory=mysqld
ExecStartPre=+/bin/ip link set lo up
ExecStart=/usr/sbin/mariadbd $MYSQLD_OPTS
[Install]
WantedBy=multi-user.target
`;

const options = `[mysqld]
bind-address = 127.0.0.1
character-set-server = utf8mb4
innodb-log-file-size = 4M
innodb-flush-log-at-trx-commit = 0
`;

/** Only the package's record is faked. The server is not started, as after an installation by `pkg`. */
export async function mariadbHost() {
  const data = await mysqlData('MariaDB', ['--auth-root-socket-user=mysql']);
  const host = await systemdHost({ mariadb: unit });
  await host.put('/etc/mysql/mariadb.conf.d/50-server.cnf', options);
  await host.sh(sh`printf '%s\n' '' 'Package: mariadb-server' 'Status: install ok installed' 'Architecture: all' 'Version: 1' \
  'Maintainer: test' 'Description: test' >>/var/lib/dpkg/status
chmod 755 /run; id mysql || useradd --system mysql
rm -rf /var/lib/mysql; cp -R ${data} /var/lib/mysql; chown -R mysql: /var/lib/mysql`);
  return { ...host, sql: (statements: string) => host.sh(sh`mariadb -Nr -e ${statements}`) };
}
