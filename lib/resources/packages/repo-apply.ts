import { lines, type Script, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { removal } from '../files/removal.ts';
import { makeDirs } from '../files/selinux.ts';
import { defineRefresh } from './apt.ts';
import { expiredKeyFix } from './key-expiry.ts';
import { outdatedSignature, outdatedSignatureFix } from './package-errors.ts';
import { runTools, toolsOf } from './package-tools.ts';
import type { RepoLayout } from './repo-definition.ts';
import { keyText, type RepositoryKey } from './repo-key.ts';

/**
 * The repository is first read from a definition of its own in a folder of ours; only when that and the signature are good
 * do key and definition go to their places, the definition last: where it stands, metadata has been fetched.
 * @throws CommandFailed; the host's own repositories are then as they were
 */
export async function configureRepository(
  host: Writer,
  name: string,
  layout: RepoLayout,
  checkedKey?: string,
): Promise<void> {
  const box = `/var/lib/konverge/repo-${name}`;
  const script = lines(
    sh`
box=${box}
rm -rf "$box"; (umask 022; mkdir -p "$box") || exit 70
trap 'rm -rf "$box"' EXIT
trap 'exit 143' HUP INT TERM`,
    fetchKey(checkedKey === undefined ? layout.key : { text: checkedKey }),
    layout.manager === 'apt' ? tryApt(box, name, layout) : tryDnf(box, name, layout),
    place(layout),
  );
  await runWithExitCodes(toolsOf(host), script, stagesOf(name, layout), { what: `configure repository ${name}` });
}

/** Afterwards $box/key is armored. Only a `.asc` may be armored for apt, so all keys are; base64(1) does it alone. */
const fetchKey = (key: RepositoryKey): Script =>
  'text' in key
    ? sh`printf %s ${keyText(key.text)} >"$box/key" || exit 70`
    : lines(
        sh`
url=${key.url}
if command -v curl >/dev/null; then curl -fsSL --connect-timeout 20 --max-time 120 --retry 3 -o "$box/raw" "$url"
elif command -v wget >/dev/null; then wget -nv -T 60 -O "$box/raw" "$url"
else exit 71; fi || exit 72`,
        key.sha256 === undefined
          ? sh`:`
          : sh`
sum=$(sha256sum <"$box/raw" | cut -c 1-64)
[ "$sum" = ${key.sha256} ] || { echo "its sha256 is $sum" >&2; exit 73; }`,
        sh`
if grep -q 'BEGIN PGP PUBLIC KEY BLOCK' "$box/raw"; then cp "$box/raw" "$box/key"
elif head -c 256 "$box/raw" | grep -qi -e '<html' -e '<!doctype'; then exit 74
else
  { echo '-----BEGIN PGP PUBLIC KEY BLOCK-----'; echo; base64 "$box/raw"; echo '-----END PGP PUBLIC KEY BLOCK-----'; } >"$box/key"
fi`,
      );

const tryApt = (box: string, name: string, layout: RepoLayout): Script =>
  lines(
    defineRefresh,
    sh`
printf %s ${layout.definition(`${box}/key.asc`)} >"$box/"${name}.sources && mv "$box/key" "$box/key.asc" || exit 70
chmod 644 "$box"/*
refresh -o Dir::Etc::sourcelist=${`${box}/${name}.sources`} -o Dir::Etc::sourceparts=/dev/null -o APT::Get::List-Cleanup=0 || case $said in *${outdatedSignature}*) exit 77 ;; *EXPKEYSIG* | *'Expired on'*) exit 78 ;; *) exit 75 ;; esac
mv "$box/key.asc" "$box/key"`,
  );

const tryDnf = (box: string, name: string, layout: RepoLayout): Script => sh`${removal}
printf %s ${layout.definition(`${box}/key`)} >"$box/"${name}.repo || exit 70
# dnf keeps its own copy of the key for repo_gpgcheck, and never updates it.
remove_tree /var/cache/dnf/${name}-????????????????/pubring /var/cache/libdnf5/${name}-????????????????/pubring || exit 70
tool 'dnf makecache' dnf -y --setopt=exit_on_lock=True --refresh --setopt=reposdir="$box" --repo=${name} makecache >&2 || exit 75`;

/** By way of a temp name in the target folder, where new files get that folder's SELinux label. */
const place = (layout: RepoLayout): Script => sh`
place() {
  ${makeDirs(sh`"\${2%/*}"`)} && cp "$1" "$2.konverge" && chmod 644 "$2.konverge" && mv -fT "$2.konverge" "$2"
}
printf %s ${layout.definition(layout.keyPath)} >"$box/definition"
place "$box/key" ${layout.keyPath} && place "$box/definition" ${layout.path} || exit 76`;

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

function stagesOf(name: string, layout: RepoLayout): ExitCodeErrors {
  const from = 'url' in layout.key ? layout.key.url : 'the given text';
  const intact = { touched: false };
  return {
    70: { message: `repository ${name}: /var/lib/konverge cannot be written`, ...intact },
    71: {
      message: `repository ${name}: the host has neither curl nor wget`,
      fix: 'install curl on the host',
      ...intact,
    },
    72: {
      message: `repository ${name}: its key cannot be fetched from ${from}`,
      fix: `open ${from} from the host with curl -v`,
      ...intact,
    },
    73: {
      message: `repository ${name}: the key at ${from} is not the wished one`,
      fix: 'compare with what the publisher says; if the key was renewed, put its sha256 into the vars',
      ...intact,
    },
    74: {
      message: `repository ${name}: what ${from} answers is a web page, not a key`,
      fix: 'correct the url',
      ...intact,
    },
    76: {
      message: `repository ${name}: ${layout.path} or ${layout.keyPath} cannot be written`,
      fix: 'both must be files, or nothing, on a file system that can be written: move away what else is there',
      touched: true,
    },
    ...unread(name, layout),
  };
}

/** What became of the metadata, before anything of the repository was put in its place. */
const unread = (name: string, { manager }: RepoLayout): ExitCodeErrors => ({
  75: {
    message: `repository ${name} cannot be read, or its signature is not good; nothing was configured`,
    fix: `check the address (it must hold ${manager === 'apt' ? 'InRelease or Release' : 'repodata/repomd.xml'}) and that the key is the one it is signed with`,
    touched: false,
  },
  77: {
    message: `repository ${name} is signed in a way that this host's apt no longer accepts; nothing was configured`,
    fix: outdatedSignatureFix,
    touched: false,
  },
  78: {
    message: `repository ${name}: its key has expired; nothing was configured`,
    fix: expiredKeyFix,
    touched: false,
  },
});
