import { type AnyResource, absent, block, blockAbsent, file } from '../../../lib/index.ts';
import { identifier } from '../sql.ts';
import type { Cluster } from './cluster.ts';
import type { PostgresVars } from './vars.ts';

const rootFile = { mode: 0o644, owner: 'root', group: 'root' };

type Settings = readonly (readonly [name: string, value: string | number | boolean])[];

export const settingsPaths = ({ directory }: Cluster): { readonly reload: string; readonly restart: string } => ({
  reload: `${directory}/conf.d/konverge.conf`,
  restart: `${directory}/conf.d/konverge-restart.conf`,
});

/** The settings that need a restart have a file of their own, so that a change of any other only reloads the server. */
export function settingsFiles(
  cluster: Cluster,
  settings: PostgresVars['settings'],
  reloadable: ReadonlySet<string>,
): { readonly reload: AnyResource; readonly restart: AnyResource } {
  const paths = settingsPaths(cluster);
  const all = Object.entries(settings).toSorted(([a], [b]) => (a < b ? -1 : 1));
  const forReload = all.filter(([name]) => reloadable.has(name.toLowerCase()));
  const forRestart = all.filter((entry) => !forReload.includes(entry));

  return {
    reload: file(paths.reload, { ...rootFile, content: renderSettings(forReload) }),
    restart:
      forRestart.length === 0
        ? absent(paths.restart)
        : file(paths.restart, { ...rootFile, content: renderSettings(forRestart) }),
  };
}

function renderSettings(settings: Settings): string {
  const lines = settings.map(([name, value]) => `${name} = '${String(value).replaceAll(/['\\]/g, '$&$&')}'\n`);
  return `# Managed by konverge. Manual edits are overwritten.\n${lines.join('')}`;
}

/** The first matching rule counts, so the block at the end leaves the existing rules in force. */
export function accessRules({ directory }: Cluster, rules: PostgresVars['access']): AnyResource {
  const path = `${directory}/pg_hba.conf`;
  const lines = rules.flatMap(({ database, user, from, tls }) => {
    const names = `${toToken(database, ['all', 'replication'])} ${toToken(user, ['all'])}`;
    return from.map((address) => `${tls ? 'hostssl' : 'host'} ${names} ${toNetwork(address)} scram-sha-256`);
  });

  return lines.length === 0 ? blockAbsent(path, 'access') : block(path, { name: 'access', content: lines.join('\n') });
}

const toToken = (name: string, keywords: readonly string[]): string =>
  keywords.includes(name) ? name : identifier(name);

const toNetwork = (address: string): string =>
  address.includes('/') ? address : `${address}/${address.includes(':') ? 128 : 32}`;
