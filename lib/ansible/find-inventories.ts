import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { badInput } from '../core/errors.ts';
import { getKind, isUnrelated, listNames } from '../inventory/vars-names.ts';
import { expandPath, openConfig, splitList } from './config.ts';

const usualName = /^(?:inventory|inventories|hosts|production|staging)(?:\.(?:ini|ya?ml|json))?$/;

/**
 * Returns the inventory of an Ansible repository: the configured one, or else the only one with a usual name. Returns
 * no paths if the folder is not such a repository. @throws BadInput if the user has to choose
 */
export function findInventories(folder: string): readonly string[] {
  const names = listNames(folder, []);
  const hasConfig = names.includes('ansible.cfg');
  const candidates = names.filter((name) => usualName.test(name)).flatMap((name) => listCandidates(join(folder, name)));
  if (!hasConfig && candidates.length === 0 && !hasPlaybook(folder)) return [];
  const setting = openConfig(folder, process.env)('inventory');
  if (setting !== undefined) return splitList(setting).map((path) => expandPath(path, setting.folder, process.env));
  if (candidates.length === 1) return candidates;
  const found = candidates.map((path) => relative(process.cwd(), path)).join(', ');
  throw badInput(
    `found an Ansible repository with ${found === '' ? 'no inventory' : `several inventories: ${found}`}`,
    {
      fix: 'add --inventory PATH, as for ansible-playbook',
    },
  );
}

const hasPlaybook = (folder: string): boolean =>
  ['site.yml', 'site.yaml', 'playbook.yml', 'playbook.yaml'].some((name) => existsSync(join(folder, name)));

/** The entries of a directory may be parts of one inventory or separate environments, which must not be combined. */
function listCandidates(path: string): readonly string[] {
  if (getKind(path) !== 'directory') return [path];
  const names = listNames(path, []).filter(
    (name, _, all) => !isUnrelated(name, all) && !/^(?:group|host)_vars$/.test(name),
  );
  return names.flatMap((name) => (names.length === 1 ? listCandidates(join(path, name)) : join(path, name)));
}
