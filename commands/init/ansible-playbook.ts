// Finds the playbook of an Ansible repository, and the version of the installed Ansible.

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isMap, isSeq, parseDocument } from 'yaml';
import { referenceVersion } from '../../lib/ansible/version.ts';
import { readTextFile } from '../../lib/core/input-file.ts';
import { getKind, listNames } from '../../lib/inventory/vars-names.ts';

/** Paths start in the repository. */
export interface PlaybookChoice {
  /** Undefined unless one playbook is clearly the main one. */
  readonly main: string | undefined;
  readonly candidates: readonly string[];
  /** Ansible's `playbook_dir`, beside which it finds roles, plugins and vars. */
  readonly folder: string;
}

const usualFolders = ['.', 'playbooks', 'playbook', 'plays'];
/** In falling order of preference. */
const mainNames = [/^site\.ya?ml$/, /^playbook\.ya?ml$/, /^main\.ya?ml$/];
const playKeys = ['hosts', 'import_playbook', 'ansible.builtin.import_playbook'];
const besidePlaybooks = ['group_vars', 'host_vars', 'roles', 'library', 'filter_plugins'];

export function findPlaybook(repository: string): PlaybookChoice {
  const folders = usualFolders.filter((folder) => getKind(join(repository, folder)) === 'directory');
  const candidates = folders
    .flatMap((folder) => listNames(join(repository, folder), []).map((name) => join(folder, name)))
    .filter((path) => /\.ya?ml$/.test(path) && isPlaybook(join(repository, path)));
  const named = mainNames.flatMap((pattern) => candidates.filter((path) => pattern.test(basename(path))));
  const main = named[0] ?? (candidates.length === 1 ? candidates[0] : undefined);
  if (main !== undefined) return { main, candidates, folder: dirname(main) };
  const hasOwnFiles = (folder: string): boolean =>
    folder !== '.' && besidePlaybooks.some((name) => existsSync(join(repository, folder, name)));
  return { main, candidates, folder: folders.find(hasOwnFiles) ?? '.' };
}

/** A playbook is a list of plays and imports. A file of tasks, vars or requirements has none of these keys there. */
function isPlaybook(path: string): boolean {
  const { text } = readTextFile(path);
  if (text === undefined) return false;
  // Ansible accepts some YAML that this parser does not, so errors are ignored.
  const { contents } = parseDocument(text, { uniqueKeys: false });
  return isSeq(contents) && contents.items.some((item) => isMap(item) && playKeys.some((key) => item.has(key)));
}

/** Returns MAJOR.MINOR of the ansible-core on PATH, or the reference version if there is none. */
export function findAnsibleVersion(repository: string): string {
  // Ansible does not start without a UTF-8 locale.
  const env = { ...process.env, LC_ALL: 'C.UTF-8' };
  const { stdout } = spawnSync('ansible-playbook', ['--version'], { cwd: repository, env, encoding: 'utf8' });
  return /^ansible-playbook (?:\[core )?(2\.\d+)/m.exec(stdout ?? '')?.[1] ?? referenceVersion;
}
