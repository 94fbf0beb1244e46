// The files of Debian's MariaDB, and what the role must know about them before it changes anything.

import { type Probe, type Script, sh } from '../../../lib/index.ts';

export const unit = 'mariadb';
export const settingsPath = '/etc/mysql/mariadb.conf.d/99-konverge.cnf';

/**
 * MariaDB has no reload, and only a running server tells which settings need a restart. So the unit watches a counter,
 * which a change of such a setting raises. The restart then stays pending if the run is interrupted.
 */
export const restartsPath = '/etc/mysql/konverge-restarts';

export const renderRestarts = (count: number): string =>
  `# Managed by konverge, which restarts MariaDB when this number changes.\n${count}\n`;

export const defaultSocket = '/run/mysqld/mysqld.sock';

/** Prints each option that the server reads from its files, in their order. */
export const printOptions: Script = sh`my_print_defaults --mysqld 2>/dev/null`;

/** Reads the option files as a start does, and prints the resulting values. It must not open the tables of the server. */
export const printHelp = (args: readonly string[] = []): Script =>
  sh`runuser -u mysql -- mariadbd ${args} --datadir=/nonexistent --help --verbose`;

/** A plugin that says this is disabled, and the program still exits 0. */
export const rejectedValue = 'Error while setting value';

/** `plugins` are those of `INSTALL PLUGIN`, which have options too. */
export const validateFiles = (plugins: readonly string[]): Script =>
  sh`said=$(${printHelp(plugins.map((plugin) => `--plugin-load-add=${plugin}`))} 2>&1 >/dev/null) &&
  ! echo "$said" | grep -q ${rejectedValue} || { echo "$said" | grep -vF '[Warning]' >&2; exit 1; }`;

export interface Installation {
  readonly hasMysql: boolean;
  /** The socket that the option files give the server. */
  readonly socket: string;
  readonly restarts: number;
  /** The running units of `mariadb@`. */
  readonly instances: readonly string[];
}

export const installationProbe: Probe<Installation> = {
  script: sh`if [ -e /usr/sbin/mysqld ] && [ ! -e /usr/sbin/mariadbd ]; then echo mysql; fi
${printOptions} | sed -n 's/^--socket=/socket /p' | tail -n 1
sed -n 's/^[0-9]/restarts &/p' ${restartsPath} 2>/dev/null
systemctl list-units --plain --no-legend --state=active 'mariadb@*.service' 2>/dev/null | awk '{ print "instance", $1 }'`,
  parse(out) {
    const lines = out.toString().split('\n');
    const valuesOf = (key: string): readonly string[] =>
      lines.filter((line) => line.startsWith(`${key} `)).map((line) => line.slice(key.length + 1));
    return {
      hasMysql: lines.includes('mysql'),
      socket: valuesOf('socket').find((path) => path.startsWith('/')) ?? defaultSocket,
      restarts: Number.parseInt(valuesOf('restarts')[0] ?? '0', 10),
      instances: valuesOf('instance'),
    };
  },
  assumed: { hasMysql: false, socket: defaultSocket, restarts: 0, instances: [] },
};
