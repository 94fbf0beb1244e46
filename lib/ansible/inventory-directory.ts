import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { badInput } from '../core/errors.ts';
import { getKind, listFiles, type SkippedPath } from '../inventory/vars-names.ts';
import { splitList } from './config.ts';
import type { AnsibleContext } from './context.ts';
import { referenceVersion } from './version.ts';

/** The default of `inventory_ignore_extensions` since ansible-core 2.19. Earlier versions also ignore `.ini`. */
const defaultExtensions = '.pyc .pyo .swp .bak ~ .rpm .md .txt .rst .orig .cfg .retry'.split(' ');

/** Returns the path itself, or the files that Ansible reads below a directory, in its order. @throws BadInput */
export function listInventoryFiles(
  path: string,
  { config, rules }: AnsibleContext,
  skipped: SkippedPath[],
): readonly string[] {
  if (getKind(path) !== 'directory') return [path];
  // Every script below it would be run.
  if (['hosts.ts', 'package.json'].some((name) => existsSync(join(path, name))))
    throw badInput(`${path} is a directory with a project, not an inventory`, { fix: 'pass the inventory inside it' });
  const configured = config?.('ignoredExtensions');
  const extensions = configured === undefined ? defaultExtensions : splitList(configured);
  const patterns = [
    /^\.|^(?:group_vars|host_vars|vars_plugins)$/,
    ...splitList(config?.('ignoredPatterns')).map(compile),
  ];
  return listFiles(path, skipped, (folder, name) => {
    if (patterns.some((pattern) => pattern.test(name))) return false;
    if (extensions.some((extension) => name.endsWith(extension))) return false;
    if (rules === '2.19' || configured !== undefined || !name.endsWith('.ini')) return true;
    const message = 'is ignored in an inventory directory, as in ansible-core 2.17';
    const fix = `if it is an inventory, pass ansibleVersion: '${referenceVersion}' to fromAnsible, or remove its extension`;
    skipped.push({ path: join(folder, name), message, fix, isError: false });
    return false;
  });
}

function compile(pattern: string): RegExp {
  try {
    return new RegExp(pattern, 'u');
  } catch (cause) {
    const fix = 'write a regular expression that is valid in both Python and JavaScript';
    throw badInput(`inventory_ignore_patterns: '${pattern}' is not supported`, { cause, fix });
  }
}
