import { lines, type Script, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { defineFetchUrl } from '../fetch-url.ts';
import { removal } from '../files/removal.ts';
import { makeDirs } from '../files/selinux.ts';
import type { RepositoryKey } from '../needs.ts';
import { defineRefresh } from './apt.ts';
import { expiredKeyFix } from './key-expiry.ts';
import { outdatedSignature, outdatedSignatureFix } from './package-errors.ts';
import { runTools, withPackageTools } from './package-tools.ts';
import { isPrivate, keyText, type RepoLayout } from './repo-definition.ts';

/**
 * Reads the repository from a staging directory first, and installs the key and the definition only if that succeeds
 * and the signature is valid. The definition is installed last, so its presence implies that metadata was fetched.
 * @throws CommandFailed; the host's existing repositories are then unchanged
 */
export async function configureRepository(
  host: Writer,
  name: string,
  layout: RepoLayout,
  checkedKey?: string,
): Promise<void> {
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
if command -v curl >/dev/null; then curl_url "$url" -fsSL --connect-timeout 20 --max-time 120 --retry 3 -o "$staging/raw"
elif command -v wget >/dev/null; then wget_url "$url" -nv -T 60 -O "$staging/raw"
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
const installFiles = (layout: RepoLayout): Script => sh`
install_file() {
  ${makeDirs(sh`"\${2%/*}"`)} && cp "$1" "$2.konverge" && chmod "$3" "$2.konverge" && mv -fT "$2.konverge" "$2"
}
(umask 077; printf %s ${layout.definition(layout.keyPath)} >"$staging/definition")
install_file "$staging/key" ${layout.keyPath} 644 && install_file "$staging/definition" ${layout.path} ${isPrivate(layout) ? 600 : 644} || exit 76`;

/**
 * Replaces rpm's copies of the key with the key file: `rpm --import` alone does not update a key that rpm already has.
 * If the run is killed between the two commands, dnf imports the file at the next installation.
 */
export async function reimportKey(host: Writer, { keyPath }: RepoLayout, stale: readonly string[]): Promise<void> {
  if (stale.length === 0) return;
  const script = sh`
tool 'rpm --erase' rpm --erase --allmatches ${stale} || fail
tool 'rpm --import' rpm --import ${keyPath} || fail`;
  await runTools(host, script, { what: `rpm --import ${keyPath}` });
}

function exitCodeErrors(name: string, layout: RepoLayout): ExitCodeErrors {
  const keySource = 'url' in layout.key ? layout.key.url : 'the key text';
  const index = layout.manager === 'apt' ? 'InRelease or Release' : 'repodata/repomd.xml';
  const untouched = (message: string, fix: string) => ({ message, fix, touched: false });
  return {
    70: { message: `repository ${name}: cannot write to /var/lib/konverge`, touched: false },
    71: untouched(
      `repository ${name}: neither curl nor wget is installed`,
      "put pkg('curl') before the repository, or give its key as text",
    ),
    72: untouched(
      `repository ${name}: cannot download the key from ${keySource}`,
      `test ${keySource} on the host with curl -v`,
    ),
    73: untouched(
      `repository ${name}: checksum mismatch for the key at ${keySource}`,
      'verify the key with the publisher; if it was renewed, update its sha256 in the vars',
    ),
    74: untouched(`repository ${name}: ${keySource} returned a web page instead of a key`, 'correct the key URL'),
    75: untouched(
      `repository ${name} is unreadable or has an invalid signature; nothing was configured`,
      `check the URL (it must serve ${index}) and that the key is the repository's signing key`,
    ),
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
