import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { isSecret } from '../../core/secret.ts';
import { hasUrlCredentials, withoutCredentials } from '../../core/url-credentials.ts';
import { systemDirectories } from '../../schema/system-directories.ts';
import { type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { getent } from '../accounts/entries.ts';
import type { Change, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { execution } from '../exec-options.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { absolutePath } from '../files/paths.ts';
import {
  createAndEnter,
  defineSafePath,
  reportUntrusted,
  safePathErrors,
  throwIfUntrusted,
} from '../files/safe-path.ts';
import { toActAs, toWriteIn } from '../needs-root.ts';
import { type Note, notesFrom } from '../note-ids.ts';
import { silentChange } from '../notifying-changes.ts';
import { readFields } from '../parse.ts';
import { withQuery } from '../query.ts';

export interface GitOptions {
  /** The URL or path of the repository, as the host reaches it. An HTTP URL must not contain credentials. */
  readonly repo: string;
  /** A branch, a tag or a full commit id. Default: the repository's default branch. */
  readonly ref?: string;
  /** Owns the checkout, and runs git with its own keys and configuration. Default: root. */
  readonly user?: string;
  /** Fetches only this many commits. */
  readonly depth?: number;
  /** Discards local commits and changes to tracked files. By default, commits are kept in a ref, and changes are refused. */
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
  /** A submodule that is not checked out, if any. */
  readonly emptySubmodule?: string | undefined;
  /** The ref with the local commits that a checkout has replaced, if any. */
  readonly keptRef?: string | undefined;
  /** The directory of a submodule that only an earlier commit had, if any. */
  readonly formerSubmodule?: string | undefined;
}

/**
 * Checks out a commit of a repository, with its submodules and a detached HEAD. `out` is the commit. Untracked files stay.
 * @throws BadInput for an invalid option; Refused for local changes, or a directory with other contents
 * @example
 * ```ts
 * await ensure(git('/srv/shop/app', { repo: 'https://git.example.com/shop.git', ref: 'v1.4.2', user: 'shop' }));
 * ```
 */
export function git(path: string, options: GitOptions): Resource<GitState, string> {
  const checkout = toCheckout(path, options);
  const { repo, ref, user } = checkout;
  const parse = (out: Buffer): GitState => parseGitState(out, ref);
  return {
    kind: 'git',
    id: path,
    needsRoot: () => sh`${toActAs(user)}
${toWriteIn(checkout.path)}`,
    probe: withQuery(
      { kind: 'fixed', output: 'absent\n' },
      {
        script: probeScript(checkout, examineWorkTree(ref)),
        parse,
        ...notesFrom((state: GitState) => describeLeftovers(state, checkout)),
      },
    ),
    diff(state) {
      // Every change checks out the submodules.
      const changes = gitChanges(state, checkout);
      if (changes.length > 0 || state.emptySubmodule === undefined) return changes;
      // The commit stays, so a service that runs it is not restarted.
      return [silentChange({ path: `check out the submodule ${state.emptySubmodule}` })];
    },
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

/** Names what an earlier commit has left in the checkout. */
function describeLeftovers(state: GitState, checkout: Checkout): readonly Note[] {
  const { keptRef, formerSubmodule } = state;
  const { path } = checkout;
  const notes: Note[] = [];
  if (keptRef !== undefined)
    notes.push({
      id: 'git-local-commits',
      text: `${path} had local commits, which are no longer checked out; push ${keptRef} if you need them, then delete it with git update-ref -d`,
    });
  if (formerSubmodule !== undefined)
    notes.push({
      id: 'git-submodule-kept',
      text: `${path}/${formerSubmodule} is no longer a submodule, but its files stay; remove it with absent()`,
    });
  return notes;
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
  const value = readFields(rows, ' ');
  // The order in which git fetch resolves a name (gitrevisions(7)).
  const names = [ref, `refs/${ref}`, `refs/tags/${ref}`, `refs/heads/${ref}`].flatMap((name) => [`${name}^{}`, name]);
  const [remote] = names.flatMap((name) => rows.find((row) => row.endsWith(`\t${name}`))?.split('\t')[0] ?? []);
  const target = isCommit(ref) ? ref : remote;
  const isInterrupted = value('interrupted') !== undefined;
  return {
    type,
    head: value('head'),
    origin: value('origin'),
    target,
    hasLocalCommits: value('ahead') !== undefined && value('head') !== target,
    isModified: value(isInterrupted ? 'edited' : 'modified') !== undefined,
    isInterrupted,
    emptySubmodule: value('empty'),
    keptRef: value('kept'),
    formerSubmodule: value('former'),
  };
}

function gitChanges(state: GitState, { repo, ref, force }: Checkout): readonly Change[] {
  const { head, origin, target, isModified, isInterrupted } = state;
  if (head === undefined) return [{ path: `clone ${repo} at ${ref}` }];
  const commit: Change =
    target === undefined
      ? { path: `check out ${ref}`, dependsOn: `access to ${ref} in ${repo}` }
      : { path: 'commit', from: head.slice(0, 12), to: target.slice(0, 12) };
  const localCommits = force ? 'discard local commits' : `move local commits to ${localRefs}/${head.slice(0, 12)}`;
  return [
    ...(origin === repo ? [] : [{ path: 'origin', from: withoutCredentials(origin ?? '') || undefined, to: repo }]),
    ...(isInterrupted ? [{ path: 'finish an interrupted checkout' }] : []),
    ...(isModified ? [{ path: 'discard local changes' }] : []),
    ...(state.hasLocalCommits ? [{ path: localCommits }] : []),
    ...(head === target ? [] : [commit]),
  ];
}

function stateError({ type, isModified }: GitState, { path, user, force }: Checkout): KonvergeError | undefined {
  if (type === 'other') {
    return refused(`${path} is neither a git checkout nor an empty directory`, {
      fix: 'move it away, or use another path',
    });
  }
  if (type === 'foreign') return refused(foreignOwner(path, user).message, foreignOwner(path, user));
  if (!isModified || force) return undefined;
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

interface Checkout {
  readonly path: string;
  readonly repo: string;
  readonly ref: string;
  readonly user: string | undefined;
  readonly depth: number | undefined;
  readonly force: boolean;
  /** Runs a script as the user, with the configured variables. */
  readonly asOwner: (script: Script) => Script;
}

const isCommit = (ref: string): boolean => /^[0-9a-f]{40}$/.test(ref);

/** Holds the new commit until it and its submodules are checked out. If it is left over, that may explain differences. */
const marker = '.git/konverge-checkout';

const defineWorkTree = shellFile(new URL('./work-tree.sh', import.meta.url));

/** Sets `$unfinished` to the commit of the marker. Up to 0.20, that file was empty. */
const readMarker = (ref: string): Script => sh`read -r unfinished <${marker} ||
  unfinished=$(git rev-parse -q --verify ${`${isCommit(ref) ? ref : 'FETCH_HEAD'}^{commit}`})`;

/**
 * Prints `edited yes` for changes that the marker does not explain, and `empty PATH` and `former PATH`
 * for submodules.
 */
const examineWorkTree = (ref: string): Script => sh`${defineWorkTree()}
if [ -e ${marker} ]; then
  ${readMarker(ref)}
  if [ "$(in_repositories print_local_work "$unfinished")" ]; then echo 'edited yes'; fi
fi
in_repositories print_empty_submodules "$head"
git config --local --name-only --list | sed -n 's/^submodule\.\(.*\)\.url$/\1/p' | while IFS= read -r name; do
  if [ -f "$name/.git" ] && [ -z "$(git ls-files -- "$name")" ]; then printf 'former %s\n' "$name"; fi
done
`;

/** Keeps the last commit that was checked out, which a forced push or a shallow fetch may leave in no other ref. */
const checkedOutRef = 'refs/konverge/checkout';

/** Prints a commit of HEAD that did not come from the repository. Earlier releases left only FETCH_HEAD. */
const findLocalCommit = sh`git rev-list -n 1 --ignore-missing HEAD --not --remotes --tags ${checkedOutRef} \
  $(cut -f 1 .git/FETCH_HEAD .git/shallow 2>/dev/null) --`;

/** Commits on a detached HEAD are in no ref after a checkout, and git would eventually delete them. */
const localRefs = 'refs/konverge/local';

const keepLocalCommits = sh`if [ "$(${findLocalCommit})" ]; then
  git update-ref ${localRefs}/"$(git rev-parse HEAD | cut -c 1-12)" HEAD || exit 84
fi`;

/** git must not ask for credentials, write during `status`, or find a repository above the directory. */
const setup = sh`export GIT_TERMINAL_PROMPT=0 GIT_OPTIONAL_LOCKS=0 GIT_CEILING_DIRECTORIES="\${PWD%/*}/"`;

/** The third pattern selects the commit of an annotated tag. */
const listRemote = ({ repo, ref }: Checkout): Script => sh`git ls-remote -- ${repo} ${ref} ${`${ref}^{}`}`;

/**
 * Prints `absent`, `other` (not a checkout), `foreign` (a checkout of another user), or `checkout` and `KEY VALUE`
 * lines. git runs programs that the checkout configures, so it only ever runs as the owner. The text without
 * `extra` is the probe's key.
 */
const probeScript = (checkout: Checkout, extra: Script): Script => sh`
${defineSafePath()}
enter_dir ${checkout.path} 2>/dev/null
case $? in 0) ;; 67) ${reportUntrusted} ;; 69) echo other; exit ;; *) echo absent; exit ;; esac
if [ ! -e .git ]; then if [ "$(ls -A)" ]; then echo other; else echo absent; fi; exit; fi
${checkout.user === undefined ? sh`` : sh`[ "$(${getent('passwd', [checkout.user])})" ] || { echo foreign; exit; }`}
${checkout.asOwner(sh`
[ -O . ] && [ -O .git ] || { echo foreign; exit; }
echo checkout
${setup}
if [ -e ${marker} ]; then echo 'interrupted yes'; fi
head=$(git rev-parse -q --verify HEAD 2>/dev/null) || exit 0
echo "head $head"
printf 'origin %s\n' "$(git config --get remote.origin.url)"
${extra}if [ "$(git status --porcelain -uno)" ]; then echo 'modified yes'; fi
if [ "$(${findLocalCommit})" ]; then echo 'ahead yes'; fi
git for-each-ref --format="kept %(refname)" ${localRefs}
${isCommit(checkout.ref) ? sh`` : sh`timeout 60 ${listRemote(checkout)} 2>/dev/null`}
exit 0`)}`;

/** Each step can be repeated. Nothing is created before the repository has answered. Prints the new commit. */
export function applyScript(checkout: Checkout): Script {
  const { path, repo, ref, user, asOwner } = checkout;
  const findRef = isCommit(ref)
    ? sh`git ls-remote -- ${repo} HEAD >/dev/null || exit 82`
    : sh`refs=$(${listRemote(checkout)}) || exit 82
[ "$refs" ] || exit 83`;
  return sh`
${defineSafePath()}
command -v git >/dev/null || exit 80
${user === undefined ? sh`` : sh`owner=$(id -u -- ${user}):$(id -g -- ${user}) || exit 81`}
( ${asOwner(sh`${setup}
${findRef}`)}
) || exit
${createAndEnter(path, user)} || exit
${user === undefined ? sh`` : sh`if [ -z "$(ls -A)" ]; then chown "$owner" . || exit; fi`}
${asOwner(updateScript(checkout))}`;
}

function updateScript({ repo, ref, depth, force }: Checkout): Script {
  const fetch = sh`git fetch -q --force ${depth === undefined ? ['--tags'] : ['--depth', depth]} origin`;
  // A server may refuse to send a commit by its id, but sends it along with its branches.
  const fetchRef = isCommit(ref)
    ? sh`git cat-file -e ${ref} 2>/dev/null || ${fetch} ${ref} 2>/dev/null || ${fetch} || exit 82
commit=$(git rev-parse -q --verify ${`${ref}^{commit}`}) || exit 83`
    : sh`${fetch} ${ref} || exit 82
commit=$(git rev-parse -q --verify 'FETCH_HEAD^{commit}') || exit 83`;
  return sh`
${setup}
${defineWorkTree()}
[ -O . ] || exit 85
force=${force ? '--force' : ''}
git rev-parse -q --verify HEAD >/dev/null 2>&1 || git init -q 2>/dev/null || git init -q || exit
git config remote.origin.url ${repo} || exit
git config remote.origin.fetch >/dev/null || git config remote.origin.fetch '+refs/heads/*:refs/remotes/origin/*' || exit
${force ? sh`` : keepLocalCommits}
unfinished=
if [ -e ${marker} ]; then
  ${readMarker(ref)}
  in_repositories ${force ? 'remove_locks' : 'finish_checkout'} "$unfinished" >&2 || exit 84
fi
${fetchRef}
echo "$commit" >${marker} || exit
# A branch that is already at the commit stays checked out.
{ [ ! "$force$unfinished" ] && [ "$(git rev-parse -q --verify HEAD)" = "$commit" ]; } ||
git checkout -q --detach "\${force:---no-overwrite-ignore}" "$commit" || {
  # Unless git was killed or forced, it has refused before it changed a file.
  if [ $? -gt 128 ] || [ "$force" ]; then :; elif [ "$unfinished" ]; then echo "$unfinished" >${marker}; else rm -f ${marker}; fi
  exit 84
}
git update-ref ${checkedOutRef} "$commit" || exit 84
if [ -f .gitmodules ]; then
  git submodule -q sync --recursive && git submodule -q update --init --recursive $force >&2 || exit 84
fi
rm -f ${marker}
echo "$commit"`;
}
