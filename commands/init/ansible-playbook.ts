// Finds the playbook of an Ansible repository, and the version of the installed Ansible.

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { isMap, isSeq, parseDocument } from 'yaml';
import { referenceVersion } from '../../lib/ansible/version.ts';
import { badInput } from '../../lib/core/errors.ts';
import { readTextFile } from '../../lib/core/input-file.ts';
import { listNames } from '../../lib/inventory/vars-names.ts';
import { listRepositoryFiles } from './repository-files.ts';

/** Paths start in the repository. */
export interface PlaybookChoice {
  /** Undefined if the repository has no playbook. */
  readonly path: string | undefined;
  /** Ansible's `playbook_dir`, beside which it finds roles, plugins and vars. */
  readonly folder: string;
}

interface Candidate {
  readonly path: string;
  /** The playbooks that it imports. */
  readonly imports: readonly string[];
}

const usualFolders = ['.', 'playbooks', 'playbook', 'plays', 'ansible', 'ansible/playbooks'];
/** In falling order of preference. */
const mainNames = [/^site\.ya?ml$/, /^playbook\.ya?ml$/, /^main\.ya?ml$/];
const importKeys = ['import_playbook', 'ansible.builtin.import_playbook'];
const besidePlaybooks = ['group_vars', 'host_vars', 'roles', 'library', 'filter_plugins'];

/** Lists the playbooks in the usual folders. */
export const listUsualPlaybooks = (repository: string): readonly string[] =>
  usualFolders
    .flatMap((folder) => listNames(join(repository, folder), []).map((name) => join(folder, name)))
    .filter((path) => isYamlName(path) && readPlaybook(repository, path) !== undefined);

/** `given` is the value of `--playbook`. @throws BadInput if it is no playbook, or if the user has to choose */
export function choosePlaybook(repository: string, given: string | undefined): PlaybookChoice {
  const path = given === undefined ? findMainPlaybook(repository) : relative(repository, resolve(given));
  if (path === undefined) {
    const hasOwnFiles = (folder: string): boolean =>
      folder !== '.' && besidePlaybooks.some((name) => existsSync(join(repository, folder, name)));
    return { path, folder: usualFolders.find(hasOwnFiles) ?? '.' };
  }
  if (readPlaybook(repository, path) !== undefined) return { path, folder: dirname(path) };
  throw badInput(`--playbook: ${given} is not a file with a list of plays`, {
    fix: 'pass the file that you pass to ansible-playbook',
  });
}

function findMainPlaybook(repository: string): string | undefined {
  const selectNamed = (paths: readonly string[]): readonly string[] =>
    mainNames.flatMap((pattern) => paths.filter((path) => pattern.test(basename(path))));
  const usual = listUsualPlaybooks(repository);
  const [named] = selectNamed(usual);
  if (named !== undefined) return named;
  const all = listRepositoryFiles(repository)
    .filter(isYamlName)
    .flatMap((path) => readPlaybook(repository, path) ?? []);
  const imported = new Set(all.flatMap(({ imports }) => imports));
  const candidates = all.map(({ path }) => path).filter((path) => !imported.has(path));
  if (candidates.length <= 1) return candidates[0];
  const [only, ...others] = selectNamed(candidates);
  if (usual.length === 0 && only !== undefined && others.length === 0) return only;
  const paths = candidates.map((path) => relative('.', join(repository, path)));
  throw badInput(`nothing was written, because this Ansible repository has several playbooks: ${paths.join(', ')}`, {
    fix: `add --playbook ${paths[0]}, or the one that you run most; you can add steps for the others later`,
  });
}

const isYamlName = (path: string): boolean => /\.ya?ml$/.test(path);

/** A playbook is a list of plays and imports. A file of tasks, vars or requirements has none of their keys there. */
function readPlaybook(repository: string, path: string): Candidate | undefined {
  const { text = '' } = readTextFile(join(repository, path));
  if (!/hosts|import_playbook/.test(text)) return undefined;
  // Ansible accepts some YAML that this parser does not, so errors are ignored.
  const { contents } = parseDocument(text, { uniqueKeys: false });
  const items = isSeq(contents) ? contents.items.filter((item) => isMap(item)) : [];
  const imports = items
    .flatMap((item) => importKeys.map((key): unknown => item.get(key)))
    .filter((to) => typeof to === 'string');
  if (imports.length === 0 && !items.some((item) => item.has('hosts'))) return undefined;
  return { path, imports: imports.map((to) => join(dirname(path), to)) };
}

/** Returns MAJOR.MINOR of the ansible-core on PATH, or the reference version if there is none. */
export function findAnsibleVersion(repository: string): string {
  // Ansible does not start without a UTF-8 locale.
  const env = { ...process.env, LC_ALL: 'C.UTF-8' };
  const { stdout } = spawnSync('ansible-playbook', ['--version'], { cwd: repository, env, encoding: 'utf8' });
  return /^ansible-playbook (?:\[core )?(2\.\d+)/m.exec(stdout ?? '')?.[1] ?? referenceVersion;
}
