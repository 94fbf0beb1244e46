// The script that makes a dump, decides whether it counts, and removes old ones.

import { posix } from 'node:path';
import { type Script, sh } from '../../lib/index.ts';

export interface Dumper {
  /** The end of a dump's name, such as `.dump`. */
  readonly extension: string;
  /** Succeeds if the program for dumps is installed. */
  readonly findProgram: Script;
  /** Prints a dump. */
  readonly dump: Script;
  /**
   * Reads all of a dump from stdin. Prints the records of its migrations, the line `rows` if a table of the application
   * has one, and last the line `complete`.
   */
  readonly summarize: Script;
}

export interface DumpFiles {
  readonly directory: string;
  /** The start of each name. It has only letters, digits, dashes and underscores. */
  readonly stem: string;
  readonly keep: number;
}

/** The file to which a dump is written. After a failure it stays, empty, because systemd forgets that at a reboot. */
export const unfinishedName = (stem: string): string => `.${stem}.unfinished`;

/** The start of the first migration identifies a database: a restore keeps it, and a new database has another. */
const defineChecks = sh`fail() { echo "$1" >&2; exit 1; }
has() { printf '%s\n' "$1" | grep -qx "$2"; }
origin() { printf '%s\n' "$1" | grep -oE '[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9:]{8}([.][0-9]+)?' | sort | head -n 1; }
size() { stat -Lc %s -- "$1"; }
has_room() { stat -f -c '%b %a %S' . | awk -v size="$1" '{ exit ($1 > 0 && $2 * $3 < size) }'; }`;

const refuseLoss = sh`before=$(summarize <"$previous" 2>/dev/null)
if has "$before" rows; then
  advice="restore $PWD/$previous, or move the earlier dumps away if that is intended"
  has "$summary" rows || fail "the database is empty: $advice"
  [ -z "$(origin "$before")" ] || [ "$(origin "$before")" = "$(origin "$summary")" ] ||
    fail "the database was created anew since the last dump: $advice"
fi`;

/** Takes the dumps from the oldest. The largest stays while the new one has less than half of its size. */
const definePrune = sh`prune() {
  largest=$new
  for file; do [ "$(size "$file")" -lt "$(size "$largest")" ] || largest=$file; done
  [ "$(size "$largest")" -gt "$(($(size "$new") * 2))" ] || largest=
  while [ $# -gt "$keep" ]; do
    [ "$1" = "$new" ] || [ "$1" = "$largest" ] || rm -f -- "$1" || exit
    shift
  done
}`;

export function dumpJob({ extension, dump, summarize }: Dumper, { directory, stem, keep }: DumpFiles): Script {
  const dated = sh`${stem}-[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9]T[0-9][0-9][0-9][0-9][0-9][0-9]Z${extension}`;

  return sh`export LC_ALL=C
${defineChecks}
${definePrune}
summarize() { ${summarize}; }
keep=${keep} unfinished=${unfinishedName(stem)} latest=${`${stem}-latest${extension}`} previous=
mkdir -p ${posix.dirname(directory)} && umask 077 && mkdir -p ${directory} && cd ${directory} || exit
trap 'exit 1' HUP INT TERM
trap '[ ! -s "$unfinished" ] || { rm -f "$unfinished"; true >"$unfinished"; }' EXIT
set -C
rm -f "$unfinished" && exec 3>"$unfinished" || exit

for file in ${dated} "$latest"; do [ ! -f "$file" ] || previous=$file; done
[ -z "$previous" ] || has_room "$(size "$previous")" || fail "$PWD has no room for another dump"

new=${stem}-$(date -u +%Y%m%dT%H%M%SZ)${extension}
(cd / && ${dump}) >&3 && sync "$unfinished" || fail 'the dump has failed'
summary=$(summarize <"$unfinished")
has "$summary" complete || fail 'the dump is not complete'
if [ -n "$previous" ]; then
${refuseLoss}
fi

mv -fT -- "$unfinished" "$new" && { ln -- "$new" "$unfinished" 2>/dev/null || cp -- "$new" "$unfinished"; } &&
  mv -fT -- "$unfinished" "$latest" && sync . || exit
prune ${dated}
echo "wrote $PWD/$new"`;
}
