import { statSync } from 'node:fs';
import { join } from 'node:path';
import { getInventoryFolder } from '../../lib/internal.ts';
import type { NetworkVars } from './plugin.ts';

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/**
 * Returns the directory in which the path of a plugin's chart or manifest starts: that of the inventory file, as for
 * add-ons. Earlier releases used only the working directory, so a file or chart that exists there is still preferred.
 */
export const findBaseFolder = (vars: NetworkVars, path: string): string =>
  isFile(path) || isFile(join(path, 'Chart.yaml')) ? '.' : getInventoryFolder(vars);
