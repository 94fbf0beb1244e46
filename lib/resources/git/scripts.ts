import { type Script, sh } from '../../script/sh.ts';
import { defineSafePath, reportUntrusted } from '../files/safe-path.ts';

export interface Checkout {
  readonly path: string;
  readonly repo: string;
  readonly ref: string;
  readonly user: string | undefined;
  readonly depth: number | undefined;
  readonly force: boolean;
  /** Runs a script as the user, with the configured variables. */
  readonly asOwner: (script: Script) => Script;
}

export const isCommit = (ref: string): boolean => /^[0-9a-f]{40}$/.test(ref);

/** Exists while git changes the working tree. If it is left over, the differences are not somebody's edits. */
const marker = '.git/konverge-checkout';

/** Keeps the last commit that was checked out, which a forced push or a shallow fetch may leave in no other ref. */
const checkedOutRef = 'refs/konverge/checkout';

/** Prints a commit of HEAD that did not come from the repository. Earlier releases left only FETCH_HEAD. */
const findLocalCommit = sh`git rev-list -n 1 --ignore-missing HEAD --not --remotes --tags ${checkedOutRef} \
  $(cut -f 1 .git/FETCH_HEAD .git/shallow 2>/dev/null) --`;

/** git must not ask for credentials, write during `status`, or find a repository above the directory. */
const setup = sh`export GIT_TERMINAL_PROMPT=0 GIT_OPTIONAL_LOCKS=0 GIT_CEILING_DIRECTORIES="\${PWD%/*}/"`;

/** The third pattern selects the commit of an annotated tag. */
const listRemote = ({ repo, ref }: Checkout): Script => sh`git ls-remote -- ${repo} ${ref} ${`${ref}^{}`}`;

/**
 * Prints `absent`, `other` (not a checkout), `foreign` (a checkout of another user), or `checkout` and `KEY VALUE`
 * lines. git runs programs that the checkout configures, so it only ever runs as the owner.
 */
export const probeScript = (checkout: Checkout): Script => sh`
${defineSafePath}
enter_dir ${checkout.path} 2>/dev/null
case $? in 0) ;; 67) ${reportUntrusted} ;; 69) echo other; exit ;; *) echo absent; exit ;; esac
if [ ! -e .git ]; then if [ "$(ls -A)" ]; then echo other; else echo absent; fi; exit; fi
${checkout.user === undefined ? sh`` : sh`getent passwd -- ${checkout.user} >/dev/null || { echo foreign; exit; }`}
${checkout.asOwner(sh`
[ -O . ] && [ -O .git ] || { echo foreign; exit; }
echo checkout
${setup}
if [ -e ${marker} ]; then echo 'interrupted yes'; fi
head=$(git rev-parse -q --verify HEAD 2>/dev/null) || exit 0
echo "head $head"
printf 'origin %s\n' "$(git config --get remote.origin.url)"
if [ "$(git status --porcelain -uno)" ]; then echo 'modified yes'; fi
if [ "$(${findLocalCommit})" ]; then echo 'ahead yes'; fi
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
${defineSafePath}
command -v git >/dev/null || exit 80
${user === undefined ? sh`` : sh`owner=$(id -u -- ${user}):$(id -g -- ${user}) || exit 81`}
( ${asOwner(sh`${setup}
${findRef}`)}
) || exit
enter_dir ${path} create || exit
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
[ -O . ] || exit 85
force=${force ? '--force' : ''}
git rev-parse -q --verify HEAD >/dev/null 2>&1 || git init -q 2>/dev/null || git init -q || exit
if [ -e ${marker} ]; then force=--force; rm -f .git/index.lock .git/HEAD.lock; fi
git config remote.origin.url ${repo} || exit
git config remote.origin.fetch >/dev/null || git config remote.origin.fetch '+refs/heads/*:refs/remotes/origin/*' || exit
${fetchRef}
: >${marker} || exit
git checkout -q --detach $force "$commit" || { [ $? -gt 128 ] || [ "$force" ] || rm -f ${marker}; exit 84; }
if [ -f .gitmodules ]; then
  git submodule -q sync --recursive && git submodule -q update --init --recursive $force >&2 || exit 84
fi
git update-ref ${checkedOutRef} "$commit" || exit 84
rm -f ${marker}
echo "$commit"`;
}
