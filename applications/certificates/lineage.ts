// The files that certbot stores for one certificate: numbered versions in `archive`, and links to one of them in `live`.

import { createPublicKey, type X509Certificate } from 'node:crypto';
import { type Probe, type Script, sh } from '../../lib/index.ts';
import { pathsOf } from './acme-options.ts';
import { printPublicKey } from './openssl.ts';
import { parseCertificates, printCertificates } from './pem.ts';
import { parseRenewalFile, type RenewalFile } from './renewal-file.ts';
import { joinSections, splitSections } from './sections.ts';

export interface StoredLineage {
  /** `unlinked` means that `live` lacks its links, or has copies in their place. */
  readonly type: 'linked' | 'unlinked';
  readonly settings: RenewalFile;
  /** Undefined if it is damaged. */
  readonly certificate: X509Certificate | undefined;
  readonly hasItsKey: boolean;
  readonly hasAccount: boolean;
}

/** certbot does not renew a `broken` one. It would store a new certificate under another name, or discard it. */
export type Lineage =
  StoredLineage | { readonly type: 'absent' } | { readonly type: 'broken'; readonly problem: string };

const kinds = ['cert', 'privkey', 'chain', 'fullchain'];

/** Sets `$archive`, and `$layout` and `$version` for the latest version that `live` has or can be given without a loss. */
function findVersion(name: string): Script {
  const { live, archive, renewal } = pathsOf(name);
  return sh`archive=$(sed -n 's/^archive_dir *= *//p' ${renewal} 2>/dev/null)
[ -n "$archive" ] || archive=${archive}
linked() { [ -h "$1" ] && [ "$1" -ef "$2" ]; }
unlinked() { [ -s "$2" ] && { [ ! -e "$1" ] || [ "$(sha256sum <"$1")" = "$(sha256sum <"$2")" ]; }; }
is_layout() { for kind in ${kinds}; do "$layout" ${live}/"$kind.pem" "$archive/$kind$version.pem" || return; done; }
versions=$(ls "$archive" 2>/dev/null | sed -n 's/^cert\([0-9][0-9]*\)[.]pem$/\1/p' | sort -rn)
for layout in linked unlinked; do
  for version in $versions; do ! is_layout || break 2; done
  layout=
done`;
}

export function restoreLinks(name: string): Script {
  const { live } = pathsOf(name);
  return sh`${findVersion(name)}
[ "$layout" = unlinked ] || exit 0
(umask 077 && mkdir -p /etc/letsencrypt/live) && (umask 022 && mkdir -p ${live}) || exit
for kind in ${kinds}; do
  target=$archive/$kind$version.pem
  case $target in /etc/letsencrypt/*) target=../../\${target#/etc/letsencrypt/} ;; esac
  ln -sfn "$target" ${live}/"$kind.new" && mv -f ${live}/"$kind.new" ${live}/"$kind.pem" || exit
done`;
}

/** Reads files instead of running certbot, which takes its lock and may contact the CA. */
export function lineageProbe(name: string): Probe<Lineage> {
  const { live, renewal, accounts } = pathsOf(name);
  const sections = joinSections([
    sh`if [ -n "$layout" ]; then printf %s "$layout"
elif [ -d /etc/letsencrypt/archive ] && [ ! -x /etc/letsencrypt/archive ]; then : # Without root, nothing is known.
elif [ -e ${renewal} ] || [ -n "$(ls -A ${live} 2>/dev/null)$(ls -A "$archive" 2>/dev/null)" ]; then printf other; fi`,
    sh`[ ! -f ${renewal} ] || cat ${renewal}`,
    sh`[ -n "$layout" ] || exit 0
${printCertificates(sh`"$archive/fullchain$version.pem"`)}`,
    sh`[ -n "$layout" ] && command -v openssl >/dev/null || exit 0
${printPublicKey(sh`"$archive/privkey$version.pem"`)} 2>/dev/null || printf unreadable`,
    sh`find -L ${accounts} -name private_key.json 2>/dev/null; :`,
  ]);

  function parse(out: Buffer): Lineage {
    const [layout = '', config = '', pem = '', publicKey = '', accountKeys = ''] = splitSections(out);
    if (layout === '') return { type: 'absent' };

    const settings = parseRenewalFile(config);
    if (config === '') return { type: 'broken', problem: `${renewal} is missing or empty` };
    if (settings === undefined) return { type: 'broken', problem: `${renewal} has an invalid line, or a key twice` };
    if (settings.params.size === 0 || kinds.some((kind) => settings.top.get(kind) !== `${live}/${kind}.pem`))
      return { type: 'broken', problem: `${renewal} lacks its settings, or does not name the files in ${live}` };
    if (layout !== 'linked' && layout !== 'unlinked')
      return { type: 'broken', problem: `the files in ${live} are not those of a version in certbot's archive` };

    const [certificate] = parseCertificates(pem);
    const matches = (): boolean => certificate?.publicKey.equals(createPublicKey(publicKey)) === true;
    return {
      type: layout,
      settings,
      certificate,
      // Without openssl, the key is unknown.
      hasItsKey: publicKey === '' || (publicKey !== 'unreadable' && matches()),
      hasAccount: accountKeys.includes(`${settings.params.get('account') ?? ''}/private_key.json`),
    };
  }

  return {
    script: sh`${findVersion(name)}
${sections}`,
    parse,
  };
}
