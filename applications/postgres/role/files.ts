import { type AnyResource, absent, file } from '../../../lib/index.ts';
import type { Cluster } from './cluster.ts';
import type { PostgresVars } from './vars.ts';

const rootFile = { mode: 0o644, owner: 'root', group: 'root' };

type Setting = readonly [name: string, value: string | number | boolean];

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

export const renderSetting = ([name, value]: Setting): string =>
  `${name} = '${String(value).replaceAll(/['\\]/g, '$&$&')}'`;

const renderSettings = (settings: readonly Setting[]): string =>
  ['# Managed by konverge. Manual edits are overwritten.', ...settings.map(renderSetting), ''].join('\n');
