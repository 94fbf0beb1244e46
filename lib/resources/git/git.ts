import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { isSecret } from '../../core/secret.ts';
import { hasUrlCredentials, withoutCredentials } from '../../core/url-credentials.ts';
import { systemDirectories } from '../../schema/system-directories.ts';
import type { Change, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { execution } from '../exec-options.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { absolutePath } from '../files/paths.ts';
import { safePathErrors, throwIfUntrusted } from '../files/safe-path.ts';
import { withQuery } from '../query.ts';
import { applyScript, type Checkout, isCommit, probeScript } from './scripts.ts';

export interface GitOptions {
  /** The URL or path of the repository, as the host reaches it. An HTTP URL must not contain credentials. */
  readonly repo: string;
  /** A branch, a tag or a full commit id. Default: the repository's default branch. */
  readonly ref?: string;
  /** Owns the checkout, and runs git with its own keys and configuration. Default: root. */
  readonly user?: string;
  /** Fetches only this many commits. */
  readonly depth?: number;
  /** Discards local commits and changes to tracked files. By default, they are refused. */
  readonly force?: boolean;
  /** Variables for git, such as GIT_SSH_COMMAND. */
  readonly env?: Readonly<Record<string, string>>;
}

export interface GitState {
  readonly type: 'absent' | 'other' | 'foreign' | 'checkout';
  readonly head: string | undefined;
  readonly origin: string | undefined;
  /** The commit that `ref` names, or undefined if the repository did not tell. */
  readonly target: string | undefined;
  readonly isModified: boolean;
  /** True if HEAD has a commit that was not fetched, and is not the target. */
  readonly hasLocalCommits: boolean;
  readonly isInterrupted: boolean;
}

/**
 * Checks out a commit of a repository, with its submodules and a detached HEAD. `out` is the commit. Untracked files stay.
 * @throws BadInput for an invalid option; Refused for local changes, or a directory with other contents
 */
export function git(path: string, options: GitOptions): Resource<GitState, string> {
  const checkout = toCheckout(path, options);
  const { repo, ref, user } = checkout;
  const parse = (out: Buffer): GitState => parseGitState(out, ref);
  return {
    kind: 'git',
    id: path,
    probe: withQuery({ kind: 'fixed', output: 'absent\n' }, { script: probeScript(checkout), parse }),
    diff: (state) => gitChanges(state, checkout),
    refuse: (state) => stateError(state, checkout),
    async apply(host) {
      const runOptions = { what: `git checkout ${ref}`, timeout: 3600 };
      const { stdout } = await runWithExitCodes(host, applyScript(checkout), gitErrors(checkout), runOptions);
      return stdout.toString().trim();
    },
    evidence: evidenceOf({ repo, ref, user }),
    manages: { [`git ${checkout.path}`]: `${repo} ${ref}` },
  };
}

function toCheckout(given: string, { repo, ref = 'HEAD', user, depth, force = false, env = {} }: GitOptions): Checkout {
  const path = absolutePath('git', given);
  const invalid = (what: string, fix: string): KonvergeError => badInput(`git ${path}: ${what}`, { fix });
  if (path === '/' || systemDirectories.has(path)) throw invalid('this is a system directory', 'use a subdirectory');
  if (typeof repo !== 'string' || !/^(\/|\w[^/\s]*:)\P{Cc}+$/u.test(repo)) {
    throw invalid('repo is not a URL or an absolute path', 'use a URL such as https://example.com/app.git');
  }
  if (hasUrlCredentials(repo) || Object.values(env).some(isSecret)) {
    throw invalid('repo or env contains a secret', "use a deploy key, or write the user's ~/.netrc with file()");
  }
  if (!/^(?![-+/])(?!.*(\.\.|@\{|\/$))[^\s~^:?*[\\\p{Cc}]+$/u.test(ref)) {
    throw invalid(`${JSON.stringify(ref)} is not a valid ref`, 'use a branch, a tag or a full commit id');
  }
  if (depth !== undefined && !(Number.isSafeInteger(depth) && depth > 0)) {
    throw invalid(`depth is ${depth}`, 'use a positive whole number');
  }
  const exec = execution(`git ${path}`, { env, ...omitUndefined({ user }) });
  return { path, repo, ref, user, depth, force, asOwner: (script) => exec.readOnly(script) };
}

function parseGitState(out: Buffer, ref: string): GitState {
  throwIfUntrusted(out);
  const [first, ...rows] = out.toString().split('\n');
  const type = (['absent', 'other', 'foreign', 'checkout'] as const).find((name) => name === first);
  if (type === undefined) throw new TypeError('unexpected output');
  const value = (key: string): string | undefined =>
    rows.find((row) => row.startsWith(`${key} `))?.slice(key.length + 1);
  // The order in which git fetch resolves a name (gitrevisions(7)).
  const names = [ref, `refs/${ref}`, `refs/tags/${ref}`, `refs/heads/${ref}`].flatMap((name) => [`${name}^{}`, name]);
  const [remote] = names.flatMap((name) => rows.find((row) => row.endsWith(`\t${name}`))?.split('\t')[0] ?? []);
  const target = isCommit(ref) ? ref : remote;
  return {
    type,
    head: value('head'),
    origin: value('origin'),
    target,
    hasLocalCommits: value('ahead') !== undefined && value('head') !== target,
    isModified: value('modified') !== undefined,
    isInterrupted: value('interrupted') !== undefined,
  };
}

function gitChanges(state: GitState, { repo, ref }: Checkout): readonly Change[] {
  const { head, origin, target, isModified, isInterrupted } = state;
  if (head === undefined) return [{ path: `clone ${repo} at ${ref}` }];
  const commit: Change =
    target === undefined
      ? { path: `check out ${ref}`, dependsOn: `access to ${ref} in ${repo}` }
      : { path: 'commit', from: head.slice(0, 12), to: target.slice(0, 12) };
  return [
    ...(origin === repo ? [] : [{ path: 'origin', from: withoutCredentials(origin ?? '') || undefined, to: repo }]),
    ...(isInterrupted ? [{ path: 'finish an interrupted checkout' }] : []),
    ...(isModified && !isInterrupted ? [{ path: 'discard local changes' }] : []),
    ...(state.hasLocalCommits ? [{ path: 'discard local commits' }] : []),
    ...(head === target ? [] : [commit]),
  ];
}

function stateError(
  { type, head, isModified, hasLocalCommits, isInterrupted }: GitState,
  { path, user, force }: Checkout,
): KonvergeError | undefined {
  if (type === 'other') {
    return refused(`${path} is neither a git checkout nor an empty directory`, {
      fix: 'move it away, or use another path',
    });
  }
  if (type === 'foreign') return refused(foreignOwner(path, user).message, foreignOwner(path, user));
  if (hasLocalCommits && !force) {
    return refused(`${path} has local commits: no fetched branch or tag contains ${head?.slice(0, 12)}`, {
      fix: 'push them and run git fetch in the checkout, or set force: true to discard them',
    });
  }
  if (!isModified || isInterrupted || force) return undefined;
  return refused(`${path} has local changes to tracked files`, {
    fix: 'look at them with git status on the host; set force: true to discard them',
  });
}

const foreignOwner = (path: string, user = 'root'): { readonly message: string; readonly fix: string } => ({
  message: `${path} does not belong to ${user}`,
  fix: 'set `user` to its owner, or change the owner',
});

const gitErrors = ({ path, repo, ref, user }: Checkout): ExitCodeErrors => ({
  ...safePathErrors(path),
  69: { message: `${path} is not a directory`, touched: false },
  70: { message: `cannot create ${path}` },
  80: { message: 'git is not installed', fix: "install it with pkg('git')", touched: false },
  81: { message: `user ${user} does not exist`, fix: 'create it with user() first', touched: false },
  82: { message: `cannot read ${repo}`, fix: "check the URL, and the user's key and known_hosts on the host" },
  83: { message: `${repo} has no ${ref}`, fix: 'use a branch, a tag or a commit id of 40 digits' },
  84: { message: `cannot check out ${ref} in ${path}`, fix: 'correct what git reports; force: true overwrites files' },
  85: foreignOwner(path, user),
});
