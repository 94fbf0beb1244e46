// Finds the inventory of an Ansible repository.

import { basename, join, relative } from 'node:path';
import { expandPath, openConfig, splitList } from '../../lib/ansible/config.ts';
import { badInput } from '../../lib/core/errors.ts';
import { getKind, isUnrelated, listNames } from '../../lib/inventory/vars-names.ts';
import { listRepositoryFiles } from './repository-files.ts';

const usualName = /^(?:inventory|inventories|hosts|production|staging)(?:\.(?:ini|ya?ml|json))?$/;

/** Returns the inventory in Ansible's configuration, if there is one. @throws BadInput */
export function findConfiguredInventories(folder: string): readonly string[] | undefined {
  const setting = openConfig(folder, process.env)('inventory');
  return setting && splitList(setting).map((path) => expandPath(path, setting.folder, process.env));
}

/** Lists the entries with a usual name for an inventory. */
export const listUsualInventories = (folder: string): readonly string[] =>
  listNames(folder, [])
    .filter((name) => usualName.test(name))
    .flatMap((name) => listCandidates(join(folder, name)));

/** Returns the configured inventory, or else the only one with a usual name. @throws BadInput if the user has to choose */
export function chooseInventories(folder: string): readonly string[] {
  const configured = findConfiguredInventories(folder);
  if (configured !== undefined) return configured;
  const usual = listUsualInventories(folder);
  if (usual.length === 1) return usual;
  const candidates = (usual.length > 0 ? usual : searchInventories(folder)).map((path) => relative('.', path));
  const found = usual.length > 0 ? 'several inventories' : 'no inventory in a usual place';
  const list = candidates.length === 0 ? '' : `${usual.length > 0 ? ':' : '; it may be'} ${candidates.join(', ')}`;
  throw badInput(`nothing was written, because this Ansible repository has ${found}${list}`, {
    fix: `add --inventory ${candidates[0] ?? 'PATH'}, or the one that you pass to ansible-playbook; for a project without Ansible, pass a new directory`,
  });
}

const searchInventories = (folder: string): readonly string[] =>
  listRepositoryFiles(folder)
    .filter((path) => usualName.test(basename(path)) || /(?:^|\/)inventor(?:y|ies)\/[^/]+$|\.ini$/.test(path))
    .map((path) => join(folder, path));

/** The entries of a directory may be parts of one inventory or separate environments, which must not be combined. */
function listCandidates(path: string): readonly string[] {
  if (getKind(path) !== 'directory') return [path];
  const names = listNames(path, []).filter(
    (name, _, all) => !isUnrelated(name, all) && !/^(?:group|host)_vars$/.test(name),
  );
  return names.flatMap((name) => (names.length === 1 ? listCandidates(join(path, name)) : join(path, name)));
}
