import { badInput } from '../../core/errors.ts';
import { isSha256 } from '../../schema/fields.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { ExitCodeErrors } from '../exit-codes.ts';
import type { Source } from '../needs.ts';
import { defineSumOf } from './sum.ts';

export type { Source } from '../needs.ts';

interface Patience {
  /** seconds in which less than 1000 bytes a second come before a source counts as failed */
  readonly patience?: number;
}

/** Downloads have no time limit of their own but a lowest speed; this ends a run that hangs all the same. Seconds. */
export const fetchTimeout = 3600;

/** @throws BadInput unless there is at least one http(s) URL and a full sha256 */
export function checkSource(what: string, { urls, sha256 }: Source): void {
  if (urls.length === 0) throw badInput(`${what}: no url is given`, { fix: 'give one at least' });
  const odd = urls.find((url) => !/^https?:\/\/[^\s]+$/.test(url));
  if (odd !== undefined)
    throw badInput(`${what}: ${JSON.stringify(odd)} is not an http or https URL`, {
      fix: 'write all of it, with http:// or https://',
    });
  if (!isSha256(sha256)) {
    throw badInput(`${what}: ${JSON.stringify(sha256)} is not a sha256 (64 lower-case hex digits)`, {
      fix: 'take it from where the file is published',
    });
  }
}

/**
 * Afterwards the file `$part` (set before) has the wished sha256, or the script has ended with one of `fetchStages`. What an
 * earlier, cut download left in `$part` is continued; bytes with a wrong checksum are thrown away. Each source that fails
 * is named on stderr with the reason. `sum_of` stays defined. (busybox's wget gets no -T: that option crashes the one of Debian 12.)
 */
export const fetchScript = ({ urls, sha256, patience = 60 }: Source & Patience): Script => sh`
want=${sha256}
touch "$part" || exit 83
[ -s "$part" ] || rm -f "$part"
${defineSumOf}
right() { [ -f "$part" ] && [ "$(sum_of "$part")" = "$want" ]; }
get() {
  if command -v curl >/dev/null 2>&1; then
    curl -fsSL --connect-timeout 20 --speed-limit 1000 --speed-time ${patience} -C - -o "$part" "$1"
  elif ! command -v wget >/dev/null 2>&1; then exit 80
  elif wget --version >/dev/null 2>&1; then wget -nv -c -T ${patience} -t 1 -O "$part" "$1"
  else wget -q -c -O "$part" "$1"; fi
}
attempt() {
  code=0; said=$(get "$1" 2>&1) || code=$?
  if right; then return 0; fi
  if [ "$code" -eq 80 ]; then exit 80; fi
  set -- $(df -Pk "\${part%/*}" | tail -n 1)
  if [ "$code" -ne 0 ] && [ "$4" -lt 1024 ]; then rm -f "$part"; echo 'no space left on device' >&2; exit 81; fi
  return 1
}
source_failed() { printf '%s: %s\n' "$1" "$2" >&2; }
fetch() {
  if right; then return 0; fi
  for url; do
    resumed=; if [ -s "$part" ]; then resumed=1; fi
    attempt "$url" && return 0
    # A cut line is tried once more, from where it was cut; a part that does not fit this source is given up.
    case $code in 18 | 28 | 52 | 56) attempt "$url" && return 0 ;; esac
    case $code.$said in 0.* | *416* | *ange*) if [ "$resumed" ]; then rm -f "$part"; attempt "$url" && return 0; fi ;; esac
    if [ "$code" -eq 0 ] && [ -f "$part" ]; then
      said="its sha256 is $(sum_of "$part"), not the wished $want"; rm -f "$part"
    fi
    source_failed "$url" "$said"
  done
  exit 82
}
fetch ${urls}`;

export const fetchErrors = (what: string): ExitCodeErrors => ({
  80: { message: `${what}: the host has neither curl nor wget`, fix: 'install curl on the host', touched: false },
  81: { message: `${what}: no space left for it`, fix: 'free space on that file system (df -h), then run again' },
  82: {
    message: `${what}: no source gave the wished file`,
    fix: 'check version, url and sha256 of each source; open the url from the host with curl -v',
    touched: false,
  },
  83: { message: `${what}: it cannot be written on the host`, touched: false },
});
