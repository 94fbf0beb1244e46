// Debian's clusters under a real systemd, on which the role and the resources run in the real engine.

import { readdirSync, readFileSync } from 'node:fs';
import { postgres } from '../../../entries/postgres.ts';
import { type AnyResource, type Script, sh, tasks } from '../../../lib/index.ts';
import { machine } from '../../lib/resources/machine.ts';
import { engineOn } from '../../lib/resources/services/daemons.ts';
import { withSystemd } from '../../lib/resources/systemd.ts';
import { debianPrograms } from '../../support/postgres-server.ts';
import { requireTier } from '../../support/require-tier.ts';
import { clientsOf } from './server.ts';

/** The host has both in its own network namespace. A client that connects to one also comes from it. */
export const addresses = ['192.0.2.11', '192.0.2.200'] as const;

const settings = [
  'ssl=on',
  "ssl_cert_file='/etc/ssl/first.crt'",
  "ssl_key_file='/etc/ssl/first.key'",
  'fsync=off',
  'log_statement=all',
];

/** Writes `BASE.crt` for the name `db`, and `BASE.key`, which only root can read. */
export const issueCertificate = (base: string): Script =>
  sh`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=db -keyout ${base}.key -out ${base}.crt 2>&1`;

export type Vars = NonNullable<Parameters<typeof postgres>[0]>;

/** With `isSecond`, the cluster `main` runs at port 5432, and the returned one is `shop` at 5433. */
export async function startCluster({ isSecond = false } = {}) {
  requireTier('servers', 'PostgreSQL');
  const version = readdirSync('/usr/lib/postgresql').toSorted().at(-1);
  const unitPath = '/usr/lib/systemd/system/postgresql@.service';
  const box = await withSystemd({ [unitPath]: readFileSync(unitPath, 'utf8') });

  const { wrap = [] } = box.environment;
  const network = wrap.flatMap((flag) => flag.match(/(?<=^--mount=).*(?=mnt$)/)?.map((ns) => `--net=${ns}net`) ?? []);
  const environment = { ...box.environment, wrap: [...wrap, ...network] };
  const host = engineOn(await machine('dash', { ...box, environment }));

  const [name, port] = isSecond ? ['shop', 5433] : ['main', 5432];
  await host.sh(sh`ip link set lo up; for address in ${addresses}; do ip address add "$address/32" dev lo; done
chmod 755 /run; install -d -o postgres /run/postgresql; rm -rf /etc/postgresql/* /var/lib/postgresql/*
mount -t tmpfs tmpfs /var/log/postgresql
${issueCertificate('/etc/ssl/first')}; chown postgres /etc/ssl/first.key
for name in ${isSecond ? ['main', name] : [name]}; do
  pg_createcluster ${version} "$name" --locale C.UTF-8 -- --no-sync --wal-segsize=1
  for line in ${settings}; do sed -i "/^include_dir/i $line" /etc/postgresql/${version}/"$name"/postgresql.conf; done
  systemctl start "postgresql@${version}-$name"
done`);

  const unit = `postgresql@${version}-${name}`;
  const cluster = `${version}/${name}`;
  return {
    ...host,
    ...clientsOf(debianPrograms(), { ...environment, env: { ...environment.env, PGPORT: String(port) } }),
    port,
    cluster,
    directory: `/etc/postgresql/${cluster}`,
    logFile: `/var/log/postgresql/postgresql-${version}-${name}.log`,
    restart: () => host.sh(sh`systemctl restart ${unit}`),
    reload: () => host.sh(sh`systemctl reload ${unit}`),

    /** Runs the role and then the resources. Returns the changes by the title of their resource, and the notes. */
    async deploy(vars: Vars, resources: readonly AnyResource[] = [], check = false) {
      const step = tasks('shop', async ({ ensure, use }) => {
        await use(postgres({ ...(isSecond && { cluster }), ...vars }));
        await ensure(resources);
      });
      const { appliedChanges, notes } = await host.hosts.run(step, 'web1', { check });
      // A wait whose first check is slow is listed too.
      const planned = appliedChanges
        .filter((each) => !each.name.startsWith('gate '))
        .map((each) => [each.name, each.changes.map(({ path }) => path)] as const);
      return { changes: Object.fromEntries(planned), notes };
    },
  };
}

export type Cluster = Awaited<ReturnType<typeof startCluster>>;
