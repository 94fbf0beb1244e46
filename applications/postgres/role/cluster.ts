// Debian's packages can run several servers, called clusters. Each has a version and a name, such as `15/main`.

import {
  find,
  type Probe,
  packageVersion,
  pkg,
  type RoleContext,
  refused,
  type Script,
  sh,
} from '../../../lib/index.ts';

export interface Cluster {
  readonly name: string;
  readonly directory: string;
  /** `postgresql.service` only groups these units, and stays active when a server has crashed. */
  readonly unit: string;
  readonly version: string;
  readonly program: string;
  /** False if --check has skipped its installation. */
  readonly exists: boolean;
}

const configRoot = '/etc/postgresql';

/** Only --check on a new host needs these, to name the files and the unit of the cluster that the package creates. */
const packagedVersions: Readonly<Record<string, number>> = {
  'debian 11': 13,
  'debian 12': 15,
  'debian 13': 17,
  'ubuntu 22': 14,
  'ubuntu 24': 16,
  'ubuntu 26': 18,
};

function toCluster(name: string, exists: boolean): Cluster {
  const [version = ''] = name.split('/');
  const unit = `postgresql@${name.replace('/', '-')}`;
  const program = `/usr/lib/postgresql/${version}/bin/postgres`;
  return { name, directory: `${configRoot}/${name}`, unit, version, program, exists };
}

async function findCluster({ read }: RoleContext, chosen: string | undefined): Promise<Cluster | undefined> {
  const files = await read(find(configRoot, { name: 'postgresql.conf', depth: 3 }));
  const names = files.flatMap(({ path }) => /^\/etc\/postgresql\/(\d+\/[^/]+)\/[^/]+$/.exec(path)?.[1] ?? []);
  if (names.length === 0) return undefined;

  const name = chosen ?? (names.length === 1 ? names[0] : undefined);
  if (name !== undefined && names.includes(name)) return toCluster(name, true);
  throw refused(`the host has the PostgreSQL clusters ${names.join(', ')}`, { fix: 'set `cluster` to one of them' });
}

/** Installs the distribution's server, unless the host has a cluster. */
export async function installCluster(context: RoleContext, chosen: string | undefined): Promise<Cluster> {
  const { ensure, read, facts } = context;
  const existing = await findCluster(context, chosen);

  // On a host with a server of another origin, the package postgresql would add a second one.
  const isDefault = existing === undefined || (await read(packageVersion('postgresql'))) !== undefined;
  await ensure(pkg(isDefault ? 'postgresql' : `postgresql-${existing.version}`));

  const installed = existing ?? (context.check ? undefined : await findCluster(context, chosen));
  const expected = packagedVersions[`${facts.os.id} ${facts.os.major}`] ?? Math.max(...Object.values(packagedVersions));
  return installed ?? toCluster(chosen ?? `${expected}/main`, false);
}

export const logFile = ({ name }: Cluster): string => `/var/log/postgresql/postgresql-${name.replace('/', '-')}.log`;

export interface Configuration {
  /** The settings that a reload applies, in lower case. */
  readonly reloadable: ReadonlySet<string>;
  /** The path of pg_hba.conf. Undefined if the settings are invalid. */
  readonly rulesFile?: string | undefined;
}

/** The program answers even while the server is down. */
export const readConfiguration = (cluster: Cluster): Probe<Configuration> => ({
  script: sh`[ ! -x ${cluster.program} ] || {
  ${cluster.program} --describe-config && { ${printSetting(cluster, 'hba_file')} 2>/dev/null || :; }
}`,
  parse(out) {
    const lines = out.toString().split('\n');
    const rows = lines.map((line) => line.toLowerCase().split('\t'));
    return {
      reloadable: new Set(rows.flatMap(([name = '', context]) => (context === 'postmaster' ? [] : name))),
      rulesFile: lines.find((line) => line.startsWith('/')),
    };
  },
});

const printSetting = ({ program, directory }: Cluster, name: string): Script =>
  sh`runuser -u postgres -- ${program} -D ${directory} -C ${name}`;

/** Reads all configuration files as a start would, and fails for an unknown setting or an invalid value. */
export const parseSettings = (cluster: Cluster): Script => sh`${printSetting(cluster, 'port')} >/dev/null`;
