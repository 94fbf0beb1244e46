import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '../core/errors.ts';
import { didYouMean } from '../core/suggest.ts';
import type { Decryptor, Environment } from '../secrets/index.ts';
import type { PathFormatter } from './locations.ts';
import type { LocatedProblem } from './problems.ts';
import type { MapTree } from './tree.ts';
import { parseVarsFile } from './vars-file.ts';

interface VarsFolder {
  /** Vars by group, including `all`. A group without a file is absent. */
  readonly groupVars: ReadonlyMap<string, MapTree>;
  readonly problems: readonly LocatedProblem[];
}

interface FolderOptions {
  readonly env: Environment;
  readonly decrypt: Decryptor;
  readonly formatPath: PathFormatter;
}

const varsFilePattern = /^(.+)\.ya?ml(?:\.age)?$/;

/** Returns the name of a group's vars file without the extension: `controlPlane` → `control-plane`. */
export function groupFileName(group: string): string {
  return group.replaceAll(/([a-z0-9])([A-Z])/g, '$1-$2').toLowerCase();
}

/**
 * Reads and decrypts `all.yaml` and one file per group (also `.yml` and `.yaml.age`). A YAML file that matches no group
 * is a problem, because a misspelled name would otherwise be ignored silently.
 */
export async function readVarsFolder(
  folder: string,
  groups: readonly string[],
  { env, decrypt, formatPath }: FolderOptions,
): Promise<VarsFolder> {
  const problems: LocatedProblem[] = [];
  const groupVars = new Map<string, MapTree>();
  const groupByStem = new Map(['all', ...groups].map((group) => [groupFileName(group), group]));
  const fileByStem = new Map<string, string>();
  for (const name of listVarsFiles(folder, formatPath, problems)) {
    const file = formatPath(join(folder, name));
    const stem = name.replace(varsFilePattern, '$1');
    const group = groupByStem.get(stem);
    const duplicate = fileByStem.get(stem);
    if (group === undefined) problems.push(unmatchedFile(file, stem, [...groupByStem.keys()]));
    else if (duplicate !== undefined) {
      const message = `is for the same group as ${duplicate}`;
      problems.push({ origin: { file }, path: [], message, fix: 'keep only one of them' });
    } else {
      fileByStem.set(stem, file);
      const parsed = await parseVarsFile(readFileSync(join(folder, name)), { file, env, decrypt });
      problems.push(...parsed.problems);
      if (parsed.tree !== undefined) groupVars.set(group, parsed.tree);
    }
  }
  return { groupVars, problems };
}

function listVarsFiles(folder: string, formatPath: PathFormatter, problems: LocatedProblem[]): readonly string[] {
  try {
    const entries = readdirSync(folder, { withFileTypes: true });
    const files = entries.filter((entry) => !entry.isDirectory() && varsFilePattern.test(entry.name));
    return files.map((entry) => entry.name).toSorted();
  } catch (error) {
    const message = `cannot be read: ${errorMessage(error)}`;
    const fix = 'pass groupVars() a folder relative to the inventory file';
    problems.push({ origin: { file: formatPath(folder) }, path: [], message, fix });
    return [];
  }
}

function unmatchedFile(file: string, stem: string, stems: readonly string[]): LocatedProblem {
  const names = stems.map((name) => `${name}.yaml`).join(', ');
  const fix = [didYouMean(stem, stems), `rename it to one of ${names}`].filter(Boolean).join(' ');
  return { origin: { file }, path: [], message: 'matches no group, so its vars would apply to no host', fix };
}
