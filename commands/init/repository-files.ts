import { join } from 'node:path';
import { getKind, listNames } from '../../lib/inventory/vars-names.ts';

/** These hold no playbook or inventory of the repository itself. */
const otherFolders = /^(?:\..*|node_modules|roles|(?:ansible_)?collections|(?:group|host)_vars|molecule|tests?|venv)$/;
const maxDepth = 3;

/** Lists the files that may be playbooks or inventories, as paths that start in the repository. */
export function listRepositoryFiles(repository: string, folder = '.', depth = 0): readonly string[] {
  return listNames(join(repository, folder), []).flatMap((name) => {
    const path = join(folder, name);
    if (getKind(join(repository, path)) !== 'directory') return [path];
    return depth === maxDepth || otherFolders.test(name) ? [] : listRepositoryFiles(repository, path, depth + 1);
  });
}
