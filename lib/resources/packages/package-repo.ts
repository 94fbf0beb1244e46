import { badInput, refused } from '../../core/errors.ts';
import { checkHostData } from '../../core/host-data.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Change, Probe, Resource, Writer } from '../contract.ts';
import { type ExitCodeErrors, runWithExitCodes, untouched } from '../exit-codes.ts';
import { defineFetchUrl } from '../fetch-url.ts';
import { defineKeepAttributes } from '../files/kept-attributes.ts';
import { shownText } from '../files/privacy.ts';
import { removal } from '../files/removal.ts';
import { makeDirs } from '../files/selinux.ts';
import { findingsOf, withFindings } from '../findings.ts';
import type { PackageRepoOptions, RepositoryKey } from '../needs.ts';
import { onlyRootCan } from '../needs-root.ts';
import { withOwnFaults } from '../own-faults.ts';
import { packageRepoSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { defineRefresh } from './apt.ts';
import { expiredKeyFix, isRenewalDue } from './key-expiry.ts';
import {
  type ExpiryState,
  expiryMarker,
  expiryScript,
  hasFallback,
  offeredKeysScript,
  parseExpiry,
  planRenewal,
  type Renewal,
} from './key-renewal.ts';
import { outdatedSignature, outdatedSignatureFix } from './package-errors.ts';
import { detectManager, type PackageManager, parseManager } from './package-manager.ts';
import { runTools, withPackageTools } from './package-tools.ts';
import { repoConflictError } from './repo-conflicts.ts';
import {
  aptLayout,
  checkKey,
  checkRepoName,
  dnfLayout,
  isPrivate,
  keyChange,
  keyText,
  listKeyFaults,
  type RepoLayout,
} from './repo-definition.ts';

export interface PackageRepoState {
  readonly manager: PackageManager;
  /** True if the package manager has cached metadata for this exact repository. */
  readonly fetched: boolean;
  /** True if the definition must be private but every user can read it. */
  readonly exposed?: boolean;
  readonly definition: Buffer | undefined;
  readonly key: Buffer | undefined;
  /** The output of the conflict script. Empty if no other file defines the repository differently. */
  readonly conflicts: string;
  readonly expiry?: ExpiryState;
}

/**
 * Configures a package repository with its own signing key, and fetches its metadata. The definition is installed only
 * after the repository has been read and its signature verified, so a bad one never breaks the host's other
 * repositories. Metadata is fetched again only if the definition or key changed, or if it is missing. A key that
 * expires within 30 days is replaced once its URL has an extended copy with the same fingerprint.
 * @throws Refused if there is no definition for the host's package manager, another file defines the repository
 * differently, the renewed key has a different fingerprint, or the key has expired and was not extended
 * @example
 * ```ts
 * const key = { url: 'https://packages.example.com/key.asc' };
 * await ensure(
 *   packageRepo('shop', {
 *     deb: { uri: 'https://packages.example.com/deb', suite: 'stable', components: ['main'], key },
 *     rpm: { baseurl: 'https://packages.example.com/rpm', key },
 *   }),
 * );
 * ```
 */
export function packageRepo(name: string, options: PackageRepoOptions): Resource<PackageRepoState> {
  checkOptions(name, options);

  const layouts = {
    apt: options.deb && aptLayout(name, options.deb),
    dnf: options.rpm && dnfLayout(name, options.rpm),
  };
  const selectLayout = (manager: PackageManager): RepoLayout => {
    const layout = layouts[manager];
    if (layout !== undefined) return layout;
    throw refused(`package repository ${name} has no definition for ${manager}, which this host uses`, {
      fix: `define the repository under \`${manager === 'apt' ? 'deb' : 'rpm'}\``,
    });
  };
  const renewal = ({ manager, key, expiry }: PackageRepoState): Renewal =>
    planRenewal(name, selectLayout(manager), key, expiry);
  const probe = withFindings(repoProbe(layouts.apt, layouts.dnf), printPrivate(Object.values(layouts)));

  const resource: Resource<PackageRepoState> = {
    ...kindWithTraits('packageRepo', { subjects: [packageRepoSubject(name)] }),
    id: name,
    needsRoot: onlyRootCan('manage repositories'),
    probe,
    diff: (state) => {
      const planned = renewal(state);
      return [...repoChanges(state, selectLayout(state.manager), planned), ...planned.staleImports.values()];
    },
    refuse: (state) => repoConflictError(`package repository ${name}`, state.conflicts) ?? renewal(state).refusal,
    async apply(host, state) {
      const [layout, planned] = [selectLayout(state.manager), renewal(state)];
      if (repoChanges(state, layout, planned).length > 0) {
        await configureRepository(
          host,
          name,
          layout,
          planned.checkedKey ?? (await findFallbackKey(host, name, layout)),
        );
      }

      if (!hasExpiringImport(state)) return;
      // The host may have just downloaded a new key, so read it back.
      const after = probe.parse((await host.run(probe.script, { what: 'read the rpm keys' })).stdout);
      await reimportKey(host, layout, [...renewal(after).staleImports.keys()]);
    },
    needs: { repository: options },
  };
  const keys = [options.deb, options.rpm].flatMap((each) => (each === undefined ? [] : [each.key]));
  return withOwnFaults(
    resource,
    keys.flatMap((key) => listKeyFaults(name, key)),
  );
}

/** Returns the key for a new definition if its URL has one that expires soon, which a fallback may extend. */
async function findFallbackKey(host: Writer, name: string, layout: RepoLayout): Promise<string | undefined> {
  if (!hasFallback(layout)) return undefined;
  const { stdout } = await host.run(lines(sh`date +%s`, offeredKeysScript(layout)), {
    what: `download the key of ${name}`,
  });
  const state = parseExpiry(stdout.toString());
  return planRenewal(name, layout, state.offered, state).checkedKey;
}

const hasExpiringImport = ({ expiry }: PackageRepoState): boolean =>
  expiry !== undefined && [...expiry.imported.values()].some((keys) => isRenewalDue(keys, expiry.now));

function checkOptions(name: string, { deb, rpm }: PackageRepoOptions): void {
  checkHostData(`package repository ${name}`, { deb, rpm });
  checkRepoName(name);
  if (deb === undefined && rpm === undefined)
    throw badInput(`package repository ${name}: neither deb nor rpm is set`, { fix: 'set deb, rpm or both' });
  for (const repository of [deb, rpm]) if (repository !== undefined) checkKey(name, repository.key);
}

function repoChanges(state: PackageRepoState, layout: RepoLayout, renewal: Renewal): readonly Change[] {
  const before = state.definition?.toString();
  const after = layout.definition(layout.keyPath);
  const changes: Change[] = [];
  if (before !== after) {
    const path = `${before === undefined ? 'create' : 'update'} ${layout.path}`;
    changes.push({ path, text: shownText(before ?? '', after, findingsOf(state).includes(layout.path)) });
  }
  if (state.exposed === true) changes.push({ path: `make ${layout.path} readable only by root` });
  changes.push(...keyChange(layout.key, state.key), ...renewal.changes);
  if (changes.length === 0 && !state.fetched) changes.push({ path: 'fetch metadata' });
  return changes;
}

/** Prints the paths of the definitions that other users cannot read. */
const printPrivate = (layouts: readonly (RepoLayout | undefined)[]): Script =>
  sh`find -L ${layouts.flatMap((layout) => layout?.path ?? [])} ! -perm -004`;

const repoProbe = (apt: RepoLayout | undefined, dnf: RepoLayout | undefined): Probe<PackageRepoState> => ({
  script: sh`${detectManager}
emit() { if [ -f "$1" ]; then wc -c <"$1"; cat "$1"; else echo absent; fi; }
select_repo() { definition=$1 key=$2; shift 2; for file; do [ -s "$file" ] && fetched=yes; done; }
conflicts() { :; }
expiry() { :; }
fetched=no exposed= definition= key=
case $manager in
apt) ${layoutScript(apt)} ;;
dnf) ${layoutScript(dnf)} ;;
esac
echo "$fetched $exposed"; emit "$definition"; emit "$key"; conflicts; expiry; exit 0`,
  parse(out) {
    const cursor = createReader(out);
    const manager = parseManager(cursor.line());
    const [fetched, exposed] = cursor.line().split(' ');
    const state = {
      manager,
      fetched: fetched === 'yes',
      ...(exposed === undefined ? {} : { exposed: true }),
      definition: cursor.blob(),
      key: cursor.blob(),
    };
    const [conflicts = '', expiry] = cursor.rest().split(expiryMarker);
    return { ...state, conflicts, ...(expiry === undefined ? {} : { expiry: parseExpiry(expiry) }) };
  },
});

const layoutScript = (layout: RepoLayout | undefined): Script =>
  layout === undefined
    ? sh`:`
    : sh`
select_repo ${layout.path} ${layout.keyPath} ${layout.metadata}
${isPrivate(layout) ? sh`exposed=$(find "$definition" -perm -004 2>/dev/null)` : sh``}
conflicts() { ${layout.conflicts}
}
expiry() { ${expiryScript(layout)}
}`;

/** Reads lines and length-prefixed byte strings from probe output. */
function createReader(out: Buffer) {
  let offset = 0;
  const line = (): string => {
    const end = out.indexOf('\n', offset);
    const text = out.toString('utf8', offset, end);
    offset = end + 1;
    return text.trim();
  };
  const blob = (): Buffer | undefined => {
    const size = line();
    if (size === 'absent') return undefined;
    offset += Number(size);
    return out.subarray(offset - Number(size), offset);
  };
  return { line, blob, rest: () => out.toString('utf8', offset) };
}

/**
 * Reads the repository from a staging directory first, and installs the key and the definition only if that succeeds
 * and the signature is valid. The definition is installed last, so its presence implies that metadata was fetched.
 * @throws CommandFailed; the host's existing repositories are then unchanged
 */
async function configureRepository(host: Writer, name: string, layout: RepoLayout, checkedKey?: string): Promise<void> {
  const stagingDir = `/var/lib/konverge/repo-${name}`;
  const script = lines(
    sh`
staging=${stagingDir}
rm -rf "$staging"; (umask 022; mkdir -p "$staging") || exit 70
trap 'rm -rf "$staging"' EXIT
trap 'exit 143' HUP INT TERM`,
    fetchKey(checkedKey === undefined ? layout.key : { text: checkedKey }),
    layout.manager === 'apt' ? checkAptRepo(stagingDir, name, layout) : checkDnfRepo(stagingDir, name, layout),
    installFiles(layout),
  );
  await runWithExitCodes(withPackageTools(host), script, exitCodeErrors(name, layout), {
    what: `configure repository ${name}`,
  });
}

/**
 * Writes the armored key to $staging/key. apt requires armor in `.asc` files, so binary keys are converted with
 * base64(1).
 */
function fetchKey(key: RepositoryKey): Script {
  if ('text' in key) return sh`printf %s ${keyText(key.text)} >"$staging/key" || exit 70`;
  return sh`${defineFetchUrl}
url=${key.url}
if command -v curl >/dev/null; then retry curl_attempt curl_url "$url" -fsSLN --connect-timeout 20 --max-time 120 -o "$staging/raw"
elif command -v wget >/dev/null; then retry wget_attempt "$url" -T 60 -O "$staging/raw"
else exit 71; fi || exit 72
${key.sha256 === undefined ? sh`` : verifyChecksum(key.sha256)}
if grep -q 'BEGIN PGP PUBLIC KEY BLOCK' "$staging/raw"; then cp "$staging/raw" "$staging/key"
elif head -c 256 "$staging/raw" | grep -qi -e '<html' -e '<!doctype'; then exit 74
else
  { echo '-----BEGIN PGP PUBLIC KEY BLOCK-----'; echo; base64 "$staging/raw"; echo '-----END PGP PUBLIC KEY BLOCK-----'; } >"$staging/key"
fi`;
}

const verifyChecksum = (sha256: string): Script => sh`
sum=$(sha256sum <"$staging/raw" | cut -c 1-64)
[ "$sum" = ${sha256} ] || { echo "actual sha256: $sum" >&2; exit 73; }`;

const checkAptRepo = (stagingDir: string, name: string, layout: RepoLayout): Script => sh`${defineRefresh}
(umask 077; printf %s ${layout.definition(`${stagingDir}/key.asc`)} >"$staging/"${name}.sources) && mv "$staging/key" "$staging/key.asc" || exit 70
chmod 644 "$staging/key.asc"
refresh -o Dir::Etc::sourcelist=${`${stagingDir}/${name}.sources`} -o Dir::Etc::sourceparts=/dev/null -o APT::Get::List-Cleanup=0 || case $stderr in *${outdatedSignature}*) exit 77 ;; *EXPKEYSIG* | *'Expired on'*) exit 78 ;; *) exit 75 ;; esac
mv "$staging/key.asc" "$staging/key"`;

const checkDnfRepo = (stagingDir: string, name: string, layout: RepoLayout): Script => sh`${removal}
(umask 077; printf %s ${layout.definition(`${stagingDir}/key`)} >"$staging/"${name}.repo) || exit 70
# dnf keeps its own copy of the key for repo_gpgcheck, and never updates it.
remove_tree /var/cache/dnf/${name}-????????????????/pubring /var/cache/libdnf5/${name}-????????????????/pubring || exit 70
tool 'dnf makecache' dnf -y --setopt=exit_on_lock=True --refresh --setopt=reposdir="$staging" --repo=${name} makecache >&2 || exit 75`;

/** Installs through a temporary file in the target directory, so that the file gets that directory's SELinux label. */
const installFiles = (layout: RepoLayout): Script => sh`${defineKeepAttributes}
install_file() {
  ${makeDirs(sh`"\${2%/*}"`)} && cp "$1" "$2.konverge" && chmod "$3" "$2.konverge" || return
  if [ -f "$2" ] && [ ! -h "$2" ]; then keep_attributes "$2" "$2.konverge" "$2.konverge.old" || return; fi
  mv -fT "$2.konverge" "$2"
}
(umask 077; printf %s ${layout.definition(layout.keyPath)} >"$staging/definition")
install_file "$staging/key" ${layout.keyPath} 644 && install_file "$staging/definition" ${layout.path} ${isPrivate(layout) ? 600 : 644} || exit 76`;

/**
 * Replaces rpm's copies of the key with the key file: `rpm --import` alone does not update a key that rpm already has.
 * If the run is killed between the two commands, dnf imports the file at the next installation.
 */
async function reimportKey(host: Writer, { keyPath }: RepoLayout, stale: readonly string[]): Promise<void> {
  if (stale.length === 0) return;
  const script = sh`
tool 'rpm --erase' rpm --erase --allmatches ${stale} || fail
tool 'rpm --import' rpm --import ${keyPath} || fail`;
  await runTools(host, script, { what: `rpm --import ${keyPath}` });
}

function exitCodeErrors(name: string, layout: RepoLayout): ExitCodeErrors {
  const keySource = 'url' in layout.key ? layout.key.url : 'the key text';
  const index = layout.manager === 'apt' ? 'InRelease or Release' : 'repodata/repomd.xml';
  return {
    70: { message: `repository ${name}: cannot write to /var/lib/konverge`, touched: false },
    71: untouched(
      `repository ${name}: neither curl nor wget is installed`,
      "put pkg('curl') before the repository, or give its key as text",
    ),
    72: {
      isTransfer: true,
      ...untouched(
        `repository ${name}: cannot download the key from ${keySource}`,
        `test ${keySource} on the host with curl -v`,
      ),
    },
    73: untouched(
      `repository ${name}: checksum mismatch for the key at ${keySource}`,
      'verify the key with the publisher; if it was renewed, update its sha256 in the vars',
    ),
    74: untouched(`repository ${name}: ${keySource} returned a web page instead of a key`, 'correct the key URL'),
    75: {
      isTransfer: true,
      ...untouched(
        `repository ${name} is unreadable or has an invalid signature; nothing was configured`,
        `check the URL (it must serve ${index}) and that the key is the repository's signing key`,
      ),
    },
    76: {
      message: `repository ${name}: cannot write ${layout.path} or ${layout.keyPath}`,
      fix: 'check that the file system is writable, and remove anything at these paths that is not a regular file',
      touched: true,
    },
    77: untouched(
      `repository ${name} uses a signature that apt on this host no longer accepts; nothing was configured`,
      outdatedSignatureFix,
    ),
    78: untouched(`repository ${name}: its key has expired; nothing was configured`, expiredKeyFix),
  };
}
