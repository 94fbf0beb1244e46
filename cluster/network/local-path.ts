import { existsSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { readManifestFile } from '../../kube/addons/manifest-file.ts';
import { badInput } from '../../lib/index.ts';
import { getInventoryFolder } from '../../lib/internal.ts';

type LoadedVars = Parameters<typeof getInventoryFolder>[0];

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
export const findBaseFolder = (vars: LoadedVars, path: string): string =>
  isFile(path) || isFile(join(path, 'Chart.yaml')) ? '.' : getInventoryFolder(vars);

/** Reads `network.manifest.file`. @throws BadInput */
export function readNetworkManifest(vars: LoadedVars, file: string): string {
  const path = resolve(findBaseFolder(vars, file), file);
  if (existsSync(path)) return readManifestFile(path);
  throw badInput(`network.manifest.file: ${file} cannot be read`, {
    fix: 'give an absolute path, or a path relative to the inventory file',
  });
}
