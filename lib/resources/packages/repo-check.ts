import { type KonvergeError, refused } from '../../core/errors.ts';
import { withoutCredentials } from '../../core/url-credentials.ts';
import { sections } from '../../script/sections.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import type { PackageRepoOptions } from '../needs.ts';
import { withQuery } from '../query.ts';
import { failingSource, withAttempts } from '../transfers/failures.ts';
import { defineQuietRetry } from '../transfers/retry.ts';
import { isRenewalDue } from './key-expiry.ts';
import { expiresSoon, findFailedOffer, offeredKeysScript, parseExpiry, planRenewal } from './key-renewal.ts';
import { readKeys } from './openpgp.ts';
import { outdatedSignature, outdatedSignatureFix } from './package-errors.ts';
import { detectManager } from './package-manager.ts';
import { withoutUpdateHooks } from './package-plan.ts';
import { useProxyExceptions } from './proxy-exceptions.ts';
import { aptLayout, dnfLayout, type RepoLayout } from './repo-definition.ts';

export interface RepositoryVerdict {
  /** Why `packageRepo` would fail. */
  readonly refusal?: KonvergeError;
  /** Why it could not be checked. Earlier roles may yet set up a proxy or a CA. */
  readonly doubt?: string;
}

/**
 * Finds out whether `packageRepo` will accept a repository's key and signature, and changes nothing. It downloads nothing
 * on a host that has the repository with a key that does not expire soon.
 */
export function repositoryCheck(name: string, { deb, rpm }: Required<PackageRepoOptions>): Probe<RepositoryVerdict> {
  const layouts = { apt: aptLayout(name, deb), dnf: dnfLayout(name, rpm) };
  const forManager = (build: (layout: RepoLayout) => Script): Script =>
    sh`case $manager in apt) ${build(layouts.apt)} ;; dnf) ${build(layouts.dnf)} ;; *) exit 0 ;; esac`;

  const probe = sections(
    'repository',
    {
      manager: sh`${detectManager}
now=$(date +%s)
${forManager(exitIfUpToDate)}
command -v curl >/dev/null || command -v wget >/dev/null || exit 0`,
      installed: forManager(({ keyPath }) => sh`cat ${keyPath} 2>/dev/null`),
      // Before 5.2, bash cannot parse nested case statements inside $( ), so they are in a function.
      expiry: sh`offered_keys() { ${forManager(offeredKeysScript)}; }
offers=$(offered_keys)
printf '%s\n%s\n' "$now" "$offers"
[ "$manager" = apt ] || { rpm --version; exit 0; }`,
      signature: verifyWithApt(layouts.apt),
    },
    (output): RepositoryVerdict => {
      if (output('expiry') === '') return {};
      const layout = output('manager').startsWith('apt') ? layouts.apt : layouts.dnf;
      return judge(name, layout, output('installed'), output('expiry'), output('signature'));
    },
  );

  return withQuery({ kind: 'fixed', output: '' }, { ...probe, assumed: {} });
}

const exitIfUpToDate = (layout: RepoLayout): Script => sh`
if [ -s ${layout.keyPath} ] && [ "$(cat ${layout.path} 2>/dev/null)" = ${layout.definition(layout.keyPath).trimEnd()} ] &&
  ! ${expiresSoon(layout.keyPath)}; then exit 0; fi`;

/** Reads the repository into a temporary directory with each key in $offers, and prints apt's error unless one verifies it. */
const verifyWithApt = (layout: RepoLayout): Script => sh`
d=$(mktemp -d /var/tmp/konverge-apt.XXXXXX) && chmod 755 "$d" && mkdir "$d/lists" || exit
trap 'rm -rf "$d"' EXIT
(umask 077; printf %s ${layout.definition('@key')} | sed "s|@key\$|$d/key.asc|" >"$d/check.sources")
${withoutUpdateHooks} >"$d/conf"
${useProxyExceptions}
${defineQuietRetry()}
error=
for offer in $offers; do
  printf %s "$offer" | base64 -d >"$d/key.asc" && chmod 644 "$d/key.asc"
  grep -q 'BEGIN PGP PUBLIC KEY BLOCK' "$d/key.asc" || continue
  said=$(retry_update -c "$d/conf" -o Dir::State::lists="$d/lists" -o Dir::Etc::sourcelist="$d/check.sources" -o Dir::Etc::sourceparts=/dev/null \
    -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= 2>&1) && exit 0
  error=$(printf '%s\n' "$error" "$said")
done
printf %s "$error"`;

const firstError = (output: string): string => /^[EW]: .*/m.exec(output)?.[0] ?? output.trim().split('\n', 1).join('');

function judge(name: string, layout: RepoLayout, file: string, expiry: string, aptError: string): RepositoryVerdict {
  const state = parseExpiry(expiry);
  const installed = Buffer.from(file);
  // A key that does not expire soon is replaced, because the definition differs.
  const key = isRenewalDue(readKeys(installed), state.now) ? installed : state.offered;
  const url = 'url' in layout.key ? withoutCredentials(layout.key.url) : '';
  if (readKeys(key).length === 0) return { doubt: `repository ${name} cannot be checked yet: ${url} returns no key` };
  const { refusal } = planRenewal(name, layout, key, state);
  // apt also calls a repository "not signed" if the request for its signature gets a 503.
  const failure = failingSource.test(aptError) ? aptError : findFailedOffer(state);
  if (failure !== undefined && (refusal !== undefined || aptError !== ''))
    return { doubt: withAttempts(`repository ${name} cannot be read yet: ${firstError(failure)}`, failure) };
  if (refusal !== undefined) return { refusal };
  if (aptError === '') return {};
  const isOutdated = aptError.includes(outdatedSignature);
  if (!isOutdated && !/NO_PUBKEY|BADSIG|is not signed/.test(aptError))
    return { doubt: `repository ${name} cannot be read yet: ${firstError(aptError)}` };
  const fix = isOutdated ? outdatedSignatureFix : `check that ${url} has the repository's signing key`;
  return { refusal: refused(`repository ${name}: apt rejects its signature`, { said: aptError.trim(), fix }) };
}
