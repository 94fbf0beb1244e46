import { spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readFileSync, realpathSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { Readable } from 'node:stream';
import { badInput } from '../../lib/index.ts';
import { decodeForRewrite, errorMessage, readTextFile, requireText, writeEncrypted } from '../../lib/internal.ts';

export interface LocalFile {
  /** With symbolic links resolved, so that a link stays a link. */
  readonly path: string;
  /** Empty if the file does not exist. */
  readonly text: string;
  readonly mode: number | undefined;
}

/** Reads the local kubeconfig. @throws BadInput if it is not a readable regular file, or if git tracks it */
export function readLocal(file: string): LocalFile {
  const fix = 'name another file with --output FILE or --merge FILE';
  let local: Omit<LocalFile, 'text'>;
  try {
    const stats = statSync(file, { throwIfNoEntry: false });
    if (stats === undefined) return { path: file, text: '', mode: undefined };
    if (!stats.isFile()) throw new Error('it is not a regular file');
    local = { path: realpathSync(file), mode: stats.mode & 0o777 };
  } catch (error) {
    throw badInput(`${file} cannot be read: ${errorMessage(error)}`, { fix });
  }
  const text = requireText(file, readTextFile(file, decodeForRewrite));
  if (git(local.path, '--literal-pathspecs', 'ls-files', '--error-unmatch') !== 0) return { ...local, text };
  throw badInput(`git tracks ${local.path}, so the credentials would be committed`, {
    fix: `untrack it with git rm --cached, or ${fix}`,
  });
}

/** Runs git on the file in its nearest existing directory. Returns the exit status, or null if git is not installed. */
function git(path: string, ...args: readonly string[]): number | null {
  let cwd = dirname(path);
  while (!existsSync(cwd)) cwd = dirname(cwd);
  return spawnSync('git', [...args, '--', relative(cwd, path)], { cwd, stdio: 'ignore' }).status;
}

export interface IgnoreRule {
  readonly file: string;
  readonly addition: string;
}

/**
 * Returns the rule that the .gitignore beside the file lacks, if any. Outside a repository only the project directory
 * gets a rule, because it may become a repository.
 */
export function findMissingIgnoreRule(path: string, projectFolder: string): IgnoreRule | undefined {
  const status = git(path, 'check-ignore', '--quiet');
  const isRepository = status === 0 || status === 1;
  if (status === 0 || (!isRepository && ![projectFolder, realpathSync(projectFolder)].includes(dirname(path))))
    return undefined;
  const file = join(dirname(path), '.gitignore');
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const pattern = `/${basename(path).replaceAll(/[\\*?[ ]/g, '\\$&')}`;
  if (!isRepository && text.split(/\r?\n/).includes(pattern)) return undefined;
  // A killed run can leave the .part file behind.
  return { file, addition: `${text === '' || text.endsWith('\n') ? '' : '\n'}${pattern}\n${pattern}.part\n` };
}

/** Adds the rule first, so that git never sees the key; then replaces the file atomically, with mode 0600. @throws BadInput */
export async function writeLocal(path: string, text: string | undefined, rule: IgnoreRule | undefined): Promise<void> {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    if (rule !== undefined) appendFileSync(rule.file, rule.addition);
    if (text === undefined) return;
    // An existing temporary file would keep its mode.
    rmSync(`${path}.part`, { force: true });
    await writeEncrypted(path, Readable.from([Buffer.from(text)]), []);
  } catch (error) {
    throw badInput(`${path} cannot be written: ${errorMessage(error)}`, {
      fix: 'make its directory writable, or name another file with --output FILE',
    });
  }
}
