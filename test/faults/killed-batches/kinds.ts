// The kinds of resources that share a batch, each on a sandbox with its real programs.

import { certificate } from '../../../entries/certificates.ts';
import { mysqlDatabase, mysqlGrant, mysqlUser } from '../../../entries/mysql.ts';
import { postgresDatabase, postgresGrant, postgresUser } from '../../../entries/postgres.ts';
import * as k from '../../../lib/index.ts';
import { firewalldMachine, ufwMachine } from '../../lib/resources/firewall/hosts.ts';
import { accountFolders, type Machine, machine } from '../../lib/resources/machine.ts';
import { withSystemd } from '../../lib/resources/systemd.ts';
import { addMariadb } from '../../support/mysql-server.ts';
import { debRepository } from '../../support/package-fixtures.ts';
import { addPostgres } from '../../support/postgres-server.ts';
import { publicKey } from '../../support/public-key.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

const { sh } = k;

export interface Kind {
  readonly open: () => Promise<Machine>;
  /** Those that its writes start, apart from the ones that write files. */
  readonly programs: readonly string[];
  /** Restores the state without any of the items. */
  readonly reset: k.Script;
  /** Creates the item `old`, as an administrator would. */
  readonly addOld: k.Script;
  readonly resources: () => readonly k.AnyResource[];
  /** Prints the state, without the resources' own probes. */
  readonly observe: k.Script;
  /** The record after a run, in which `old` has existed before. */
  readonly origins: Readonly<Record<string, 'created' | 'found'>>;
  /** The titles of the resources whose handlers must not run. */
  readonly silent?: readonly string[];
}

const names = ['a', 'b', 'old', 'c'];

const originsOf = (toTitle: (name: string) => string): Kind['origins'] =>
  Object.fromEntries(names.map((name) => [toTitle(name), name === 'old' ? 'found' : 'created']));

const created = (...titles: readonly string[]): Kind['origins'] =>
  Object.fromEntries(titles.map((title) => [title, 'created']));

const printFiles = (...dirs: readonly string[]) => sh`find ${dirs} -mindepth 1 -printf '%p %y %m %u:%g\n' | sort`;

async function prepare(opening: Promise<Machine>, script: k.Script): Promise<Machine> {
  const host = await opening;
  await host.sh(script);
  return host;
}

const accountFiles = ['passwd', 'shadow', 'group', 'gshadow', 'subuid', 'subgid'];

const accounts = {
  open: () => prepare(machine(), sh`mkdir /run/saved; cd /etc; cp -p ${accountFiles} /run/saved`),
  programs: ['groupadd', 'useradd', 'usermod', 'chpasswd', 'chage', 'setpriv'],
  reset: sh`cp -p /run/saved/* /etc; rm -rf /home/* /var/mail/* /etc/skel/.ssh`,
  observe: sh`cat /etc/passwd /etc/group; cut -d : -f 1,2,4- /etc/shadow; ${printFiles('/home')}
grep -r ssh-ed25519 /home | sort`,
};

const unitDir = '/etc/systemd/system';
const unitText = (name: string) =>
  `[Service]\nEnvironment=NAME=${name}\nExecStart=/bin/sleep 1000\n[Install]\nWantedBy=multi-user.target\n`;
const unitOf = (name: string) => k.unit(`app-${name}.service`, { content: unitText(name) });
const writeUnit = (name: string, text: string) => sh`printf %s ${text} >${unitDir}/app-${name}`;
const unitNames = names.flatMap((name) => [`app-${name}.service`, `app-${name}.timer`]);

const systemd = {
  open: async () => machine('dash', await withSystemd({ '/usr/lib/systemd/system/timers.target': '[Unit]\n' })),
  programs: ['systemctl'],
  reset: sh`systemctl stop 'app-*'; rm -rf ${unitDir}/app-* ${unitDir}/*.wants /var/lib/systemd/timers; systemctl daemon-reload`,
  observe: sh`${printFiles(unitDir)}; grep -r '' ${unitDir} | sort
systemctl show -p Id,LoadState,ActiveState,UnitFileState,NeedDaemonReload,Environment ${unitNames}`,
};

const ports = { a: 8001, b: 8002, old: 8003, c: 8004 };

const firewall = {
  resources: () => names.map((name) => k.firewallRule(`${ports[name]}/tcp`)),
  origins: originsOf((name) => `firewallRule ${ports[name]}/tcp`),
  silent: [`firewallRule ${ports.old}/tcp`],
};

const packages = names.map((name) => `k-${name}`);

async function openWithPackages(): Promise<Machine> {
  const repository = await debRepository(
    await tempDir(),
    packages.map((name) => ({ name, version: '1-1' })),
  );
  const box = await sandbox({ folders: [...accountFolders, '/run'], layers: ['/usr', '/var/cache'] });
  return prepare(
    machine('dash', box),
    sh`rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /var/lib/apt/lists/* /etc/apt/apt.conf.d/*
: >/var/lib/dpkg/status; mkdir /var/log/apt
echo ${`deb [trusted=yes] file:${repository} ./`} >/etc/apt/sources.list
apt-get update; apt-get -y install ${packages}`,
  );
}

async function openWithServer(add: (host: Machine) => Promise<unknown>): Promise<Machine> {
  const host = await machine();
  await add(host);
  return host;
}

const password = k.secret('pw7f3a');
const psql = (...statements: readonly string[]) =>
  sh`runuser -u postgres -- psql -X -qAt -v ON_ERROR_STOP=1 ${statements.flatMap((sql) => ['-c', sql])}`;

export const kinds: Readonly<Record<string, Kind>> = {
  'groups and users': {
    ...accounts,
    addOld: sh`useradd -m -G adm old`,
    resources: () => [
      // The group b is older than the user b.
      ...['ops', 'b'].map((name) => k.group(name)),
      ...names.map((name) => k.user(name, { groups: ['adm'], passwordHash: '$6$salt$hash', ageing: { max: 9999 } })),
    ],
    origins: { ...originsOf((name) => `user ${name}`), ...originsOf((name) => `membership ${name} in adm`) },
  },
  'authorized keys': {
    ...accounts,
    reset: sh`${accounts.reset}; for name in a b old; do useradd -m $name; done
mkdir -m 700 /etc/skel/.ssh; (umask 077; echo ${publicKey('c')} >/etc/skel/.ssh/authorized_keys)`,
    addOld: sh`runuser -u old -- sh -c ${`umask 077; mkdir ~/.ssh; echo '${publicKey('old')}' >~/.ssh/authorized_keys`}`,
    // The user c brings its key from /etc/skel.
    resources: () =>
      names.flatMap((name) => [...(name === 'old' ? [k.user('c')] : []), k.authorizedKeys(name, [publicKey(name)])]),
    origins: { ...originsOf((name) => `key of ${name}`), 'key of c': 'found', 'user c': 'created' },
    silent: ['authorizedKeys old', 'authorizedKeys c'],
  },
  'cron jobs': {
    async open() {
      const host = await machine('dash', await sandbox({ folders: ['/run', '/etc/cron.d', '/usr/local/sbin'] }));
      // A stub, because the resource only looks for the daemon.
      await host.put('/usr/local/sbin/crond', '#!/bin/sh\n', 0o755);
      return host;
    },
    programs: [],
    reset: sh`rm -rf /etc/cron.d/* /etc/konverge-cron/*; mkdir -p /etc/konverge-cron`,
    addOld: sh`echo '# no job yet' >/etc/cron.d/old`,
    // A command with a backslash gets a script of its own.
    resources: () =>
      names.map((name) => k.cronJob(name, { schedule: '@daily', run: sh`echo ${name === 'b' ? '\\b' : name}` })),
    observe: sh`${printFiles('/etc/cron.d', '/etc/konverge-cron')}; grep -r '' /etc/cron.d /etc/konverge-cron | sort`,
    origins: originsOf((name) => `cronJob ${name}`),
  },
  timers: {
    ...systemd,
    addOld: sh`${writeUnit('old.timer', '[Timer]\nOnCalendar=2099-01-01\n[Install]\nWantedBy=timers.target\n')}
${writeUnit('old.service', '[Service]\nExecStart=/bin/true\n')}`,
    resources: () => names.map((name) => k.timer(`app-${name}`, { onCalendar: '2099-01-02', run: sh`echo ${name}` })),
    origins: originsOf((name) => `timer app-${name}`),
  },
  units: {
    ...systemd,
    addOld: sh`${writeUnit('old.service', `# By hand.\n${unitText('old')}`)}; systemctl start app-old`,
    resources: () => names.map(unitOf),
    origins: originsOf((name) => `unit app-${name}.service`),
  },
  services: {
    ...systemd,
    reset: sh`${systemd.reset}; ${writeUnit('old.service', unitText('old'))}; ${writeUnit('c.service', unitText('c'))}`,
    addOld: sh`systemctl start app-old`,
    resources: () =>
      names.flatMap((name) => {
        const own = name === 'a' || name === 'b' ? [unitOf(name)] : [];
        return [...own, k.service(`app-${name}`, { enabled: true, running: true, restartOn: own })];
      }),
    origins: {
      ...originsOf((name) => `service app-${name}.service`),
      ...created('unit app-a.service', 'unit app-b.service'),
    },
  },
  'rules of ufw': {
    ...firewall,
    open: () => prepare(ufwMachine(), sh`mount --bind /dev/null /usr/bin/firewall-cmd; cp /etc/ufw/user*.rules /srv`),
    programs: ['ufw'],
    reset: sh`cp /srv/user*.rules /etc/ufw; ufw reload`,
    addOld: sh`ufw allow ${ports.old}/tcp`,
    observe: sh`cat /etc/ufw/user*.rules; iptables -S ufw-user-input; ip6tables -S ufw6-user-input`,
  },
  'rules of firewalld': {
    ...firewall,
    open: firewalldMachine,
    programs: ['firewall-cmd'],
    reset: sh`rm -f /etc/firewalld/zones/*; firewall-cmd --reload`,
    addOld: sh`firewall-cmd --add-port=${ports.old}/tcp; firewall-cmd --permanent --add-port=${ports.old}/tcp`,
    observe: sh`nft list ruleset | grep 'dport 80' | sort; grep -rh --include '*.xml' '<port' /etc/firewalld/zones | sort`,
  },
  'package marks': {
    open: openWithPackages,
    programs: ['apt-mark'],
    reset: sh`apt-mark auto ${packages}`,
    addOld: sh`apt-mark manual k-old`,
    resources: () => packages.map((name) => k.pkg(name)),
    observe: sh`apt-mark showmanual`,
    // Packages are not recorded, and a mark concerns no handler.
    origins: {},
    silent: packages.map((name) => `pkg ${name}`),
  },
  certificates: {
    open: () => machine(),
    programs: ['openssl'],
    reset: sh`rm -rf /srv/tls; mkdir /srv/tls`,
    addOld: sh`umask 077; openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out /srv/tls/old.key`,
    resources: () =>
      ['a', 'b', 'c', 'old'].map((name) =>
        certificate(`/srv/tls/${name}.crt`, { key: `/srv/tls/${name}.key`, names: [`${name}.test`] }),
      ),
    observe: sh`${printFiles('/srv/tls')}
for path in $(find /srv/tls -name '*.crt' | sort); do
  openssl x509 -in "$path" -noout -ext subjectAltName
  [ "$(openssl x509 -in "$path" -noout -pubkey)" = "$(openssl pkey -in "\${path%.crt}.key" -pubout)" ] || echo another key
done`,
    origins: {
      ...originsOf((name) => `file /srv/tls/${name}.key`),
      ...created(...names.map((name) => `file /srv/tls/${name}.crt`)),
    },
  },
  PostgreSQL: {
    open: () => openWithServer(addPostgres),
    programs: ['runuser'],
    reset: psql('DROP DATABASE IF EXISTS shop', `DROP USER IF EXISTS ${names.map((name) => `"${name}"`).join(', ')}`),
    addOld: psql('CREATE USER "old"'),
    resources: () => [
      postgresUser('a', { password }),
      postgresDatabase('shop', { owner: 'a' }),
      ...names
        .slice(1)
        .flatMap((name) => [
          postgresUser(name, { password }),
          postgresGrant(name, { database: 'shop', access: 'read' }),
        ]),
    ],
    observe: psql(
      'SELECT rolname, rolcanlogin, rolpassword IS NULL FROM pg_authid ORDER BY 1',
      "SELECT datname, datdba::regrole, datacl, shobj_description(oid, 'pg_database') FROM pg_database ORDER BY 1",
    ),
    origins: {
      ...originsOf((name) => `postgresUser ${name}`),
      ...created('postgresDatabase shop', ...names.slice(1).map((name) => `postgresGrant ${name} on shop.public`)),
    },
  },
  MariaDB: {
    open: () => openWithServer(addMariadb),
    programs: ['mariadb'],
    reset: sh`mariadb -e ${`DROP DATABASE IF EXISTS shop; DROP USER IF EXISTS ${names.map((name) => `'${name}'@localhost`).join(', ')}`}`,
    addOld: sh`mariadb -e "CREATE USER 'old'@localhost"`,
    resources: () => [
      mysqlDatabase('shop'),
      ...names.flatMap((name) => [
        mysqlUser(name, { password }),
        mysqlGrant(name, { database: 'shop', privileges: ['SELECT'] }),
      ]),
    ],
    observe: sh`mariadb -e 'SELECT User, Password FROM mysql.user ORDER BY 1; SELECT * FROM mysql.db ORDER BY User, Db; SHOW DATABASES'`,
    origins: {
      ...originsOf((name) => `mysqlUser ${name}@localhost`),
      ...created('mysqlDatabase shop', ...names.map((name) => `mysqlGrant ${name}@localhost on shop`)),
    },
  },
};
