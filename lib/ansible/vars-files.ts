import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { extname, join, relative } from 'node:path';
import type { LocatedNote, LocatedProblem } from '../inventory/problems.ts';
import { parseVarsYaml } from '../inventory/yaml-tree.ts';
import type { Environment } from '../secrets/index.ts';
import { note, tell, type Vars } from './parsed-inventory.ts';

export interface VarsFiles {
  /** vars of a group or host: the first there is of `FOLDER/NAME`, `.yml`, `.yaml`, `.json`; of a folder every such file */
  readonly of: (name: string) => Vars;
}

export interface VarsFilesOptions {
  readonly env: Environment;
  readonly display: (path: string) => string;
  readonly problems: LocatedProblem[];
  readonly notes: LocatedNote[];
}

/** What Ansible takes for a file of vars, in the order in which it looks (`find_vars_files` of its loader). */
const endings: readonly string[] = ['', '.yml', '.yaml', '.json'];

/** `group_vars` or `host_vars` beside an Ansible inventory; a folder that is not there has no vars. */
export function varsFilesIn(folder: string, options: VarsFilesOptions): VarsFiles {
  const { display, notes } = options;
  return {
    of: (name) => {
      const [first, ...others] = endings.map((ending) => join(folder, `${name}${ending}`)).filter(existsSync);
      if (first === undefined) return new Map();
      for (const other of others) {
        const fix = statSync(first).isDirectory() ? `move it into ${relative(folder, first)}/` : 'keep one of them';
        note(notes, { file: display(other) }, `is not read, by Ansible neither, as there is ${display(first)}`, fix);
      }
      return new Map(filesAt(first).flatMap((file) => [...readFile(file, options)]));
    },
  };
}

/** Hidden files and editors' backups are not vars, nor are a README's words. */
function filesAt(path: string): readonly string[] {
  if (!statSync(path).isDirectory()) return [path];
  const names = readdirSync(path).filter((name) => !name.startsWith('.') && !name.endsWith('~'));
  return names.toSorted().flatMap((name) => {
    const below = join(path, name);
    const isFolder = statSync(below, { throwIfNoEntry: false })?.isDirectory() === true;
    return (isFolder ? [''] : endings).includes(extname(name)) && existsSync(below) ? filesAt(below) : [];
  });
}

function readFile(path: string, { env, display, problems, notes }: VarsFilesOptions): Vars {
  const text = readFileSync(path, 'utf8');
  const file = display(path);
  if (text.startsWith('$ANSIBLE_VAULT')) {
    const fix =
      'ansible-vault decrypt it, or write what is needed of it as name: !env NAME; a file that is not needed: move it away';
    tell(problems, { file, line: 1 }, 'is encrypted by ansible-vault, which is not understood here', fix);
    return new Map();
  }
  const read = parseVarsYaml(text, file, env, { dialect: 'ansible', notes });
  problems.push(...read.problems);
  return new Map(read.tree?.entries);
}
