// Finds the vars plugins that Ansible would run. Any of them could set any var.

import { join } from 'node:path';
import { getKind, listNames } from '../../inventory/vars-names.ts';
import { listPluginFolders, splitList } from '../config.ts';
import type { AnsibleContext } from '../context.ts';

export const sopsPlugin = 'community.sops.sops';

const listEnabled = ({ config }: AnsibleContext): readonly string[] => splitList(config?.('varsPlugins'));

export const hasSopsPlugin = (context: AnsibleContext): boolean => listEnabled(context).includes(sopsPlugin);

/** A plugin in one of Ansible's folders runs without being enabled. */
export function listVarsPlugins(context: AnsibleContext, playbookFolder: string): readonly string[] {
  const found = [join(playbookFolder, 'vars_plugins'), ...listPluginFolders('vars', context.config)]
    .filter((folder) => getKind(folder) === 'directory')
    .flatMap((folder) => listNames(folder, []))
    .flatMap((file) => /^(?!__)(.+)\.py$/.exec(file)?.[1] ?? []);
  const enabled = listEnabled(context).filter((name) => !/^(?:ansible\.\w+\.)?host_group_vars$/.test(name));
  return [...new Set([...enabled, ...found])];
}
