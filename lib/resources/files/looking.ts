import { randomBytes } from 'node:crypto';
import { batchable } from '../../script/batch.ts';
import { lines, type Script, sh } from '../../script/sh.ts';

/** Names of accounts may hold blanks (`domain users`), but no colon: passwd(5). */
export const statFormat = '%f %u %g %U:%G';

interface Looking {
  /** `$p` where the script runs `stat -c FORMAT "$p"`, or `sha256sum <"$p"` */
  readonly path: string;
  /** it does the latter */
  readonly isSummed: boolean;
  readonly script: Script;
}

/**
 * A question about what is at a path. Where several are asked together, stat(1) and sha256sum(1) are started once for all paths, and
 * functions of these names tell each script what they said.
 */
export const lookingAt = batchable<Looking>(
  ({ script }) => script,
  (all) => {
    const mark = `${randomBytes(16).toString('hex')}\n`;
    const each = all.map(
      ({ script }) => sh`( ${script}
) || exit
printf %s ${mark}`,
    );
    return { script: lines(foreknown(all), ...each), answers: (out) => splitAt(out, mark) };
  },
);

// Between what is said of a path and the path stands `//` or two blanks, which the former never has.
const foreknown = (all: readonly Looking[]): Script => sh`
said_of_all=$(stat -c ${`${statFormat}//%n`} ${pathsOf(all)} 2>/dev/null)
set --
for each in ${pathsOf(all.filter(({ isSummed }) => isSummed))}; do
  if [ -f "$each" ] && [ ! -h "$each" ]; then set -- "$@" "$each"; fi
done
sums_of_all=$(sha256sum "$@" 2>/dev/null </dev/null)
known() {
  found=
  IFS=${'\n'}; set -f
  for line in $1; do
    head=\${line%%"$2"*}
    if [ "$line" = "$head$2$p" ]; then found=$head; break; fi
  done
  unset IFS; set +f
  [ "$found" ]
}
stat() { if [ "$2" = ${statFormat} ] && known "$said_of_all" //; then printf '%s\n' "$found"; else command stat "$@"; fi; }
sha256sum() { if known "$sums_of_all" '  '; then printf '%s  -\n' "$found"; else command sha256sum "$@"; fi; }`;

const pathsOf = (all: readonly Looking[]): readonly string[] => [...new Set(all.map(({ path }) => path))];

const splitAt = (out: Buffer, mark: string): readonly Buffer[] =>
  out
    .toString('latin1')
    .split(mark)
    .slice(0, -1)
    .map((part) => Buffer.from(part, 'latin1'));
