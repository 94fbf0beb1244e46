import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { badInput } from '../../core/errors.ts';
import { groupFileName } from '../../inventory/vars-folder.ts';
import type { Survey } from '../read-inventory.ts';
import { hostsText } from './hosts-file.ts';
import { place } from './placement.ts';
import type { Translation } from './translate.ts';
import { impliedBy } from './translate-inventory.ts';
import { withSettings } from './vars-text.ts';

export interface Target {
  /** where hosts.ts and group_vars/ are written; it must not hold anything */
  readonly folder: string;
  /** the folder of our own vars files, which are the ground for the new ones */
  readonly varsFolder: string;
  /** groups that have a vars file */
  readonly groups: readonly string[];
}

/** Afterwards the folder holds hosts.ts and group_vars/ of the surveyed inventory. @throws BadInput when it holds something */
export function writeInventory(
  { folder, varsFolder, groups }: Target,
  found: Survey,
  words: ReadonlyMap<string, Translation>,
): void {
  if (existsSync(folder) && readdirSync(folder).length > 0) {
    throw badInput(`${folder} is not empty`, { fix: 'name a folder that is not there yet: --into NEWDIR' });
  }
  const said = new Map([...words].map(([host, { translated }]) => [host, translated]));
  const own = Object.entries(found.groups).filter(([name]) => groups.includes(name));
  const placed = place(said, Object.fromEntries(own));
  const files = new Map(placed.groups);
  files.set('all', [...(files.get('all') ?? []), ...impliedBy(found, files.get('all') ?? [])]);
  mkdirSync(join(folder, 'group_vars'), { recursive: true });
  for (const group of ['all', ...Object.keys(found.groups)]) {
    const name = `${groupFileName(group)}.yaml`;
    const base = join(varsFolder, name);
    const settings = files.get(group) ?? [];
    if (!existsSync(base) && settings.length === 0) continue;
    const text = existsSync(base) ? readFileSync(base, 'utf8') : `# What is true of the group ${group}.\n`;
    writeFileSync(join(folder, 'group_vars', name), withSettings(text, settings));
  }
  // What editors complete and check the files by.
  const editors = join(varsFolder, 'schema.json');
  if (existsSync(editors)) copyFileSync(editors, join(folder, 'group_vars/schema.json'));
  writeFileSync(join(folder, 'hosts.ts'), hostsText(found, placed.hosts));
}
