import { randomBytes } from 'node:crypto';
import { batchable } from '../../script/batch.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Change } from '../contract.ts';
import type { Attributes } from './ownership.ts';

export interface Node extends Attributes {
  readonly type: 'file' | 'directory' | 'device, socket or pipe';
}
type AbsentOrLink = { readonly type: 'absent' } | { readonly type: 'symlink'; readonly target: string };

/** The state of a path. Symlinks are never followed. */
export type PathState = AbsentOrLink | Node;

/**
 * Prints `absent`, or `symlink` and the target, or a `statFormat` line followed by the output of `extra`. In `extra`,
 * the path is `$p` and is not a symlink. Set `needsChecksum` if `extra` runs sha256sum(1).
 */
export const inspectPath = (path: string, extra: Script = sh``, needsChecksum = false): Script =>
  batchedPathScript({
    path,
    needsChecksum,
    script: sh`
p=${path}
if [ -h "$p" ]; then echo symlink; readlink "$p"; exit; fi
if [ ! -e "$p" ]; then echo absent; exit; fi
stat -c ${statFormat} "$p" || exit
${extra}`,
  });

/** Parses the output of `inspectPath`. `rest` is the output after the first line. */
export function parsePathState(out: Buffer): { readonly state: PathState; readonly rest: Buffer } {
  const end = out.indexOf('\n');
  const head = out.toString('utf8', 0, end);
  const rest = out.subarray(end + 1);
  if (head === 'absent') return { state: { type: 'absent' }, rest };
  if (head === 'symlink') return { state: { type: 'symlink', target: rest.toString().replace(/\n$/, '') }, rest };
  return { state: parseStatLine(head), rest };
}

const typeBits = 0o170000;
const types = new Map<number, Node['type']>([
  [0o100000, 'file'],
  [0o040000, 'directory'],
]);

function parseStatLine(head: string): Node {
  const [, raw = '', uid = '', gid = '', owner = '', group = ''] =
    /^([0-9a-f]+) (\d+) (\d+) ([^:]*):(.*)$/.exec(head) ?? [];
  if (raw === '') throw new TypeError(`unexpected stat output: ${head}`);
  const bits = Number.parseInt(raw, 16);
  const type = types.get(bits & typeBits) ?? 'device, socket or pipe';
  return { type, mode: bits & 0o7777, uid, gid, owner, group };
}

export const describeType = (state: PathState): string =>
  state.type === 'symlink' ? `symlink to ${state.target}` : state.type;

export const typeChange = (state: PathState, to: string): Change => ({ path: 'type', from: describeType(state), to });

/** `sha256` and `content` are set for a regular file if the probe printed them. */
export type FileState = AbsentOrLink | (Node & { readonly sha256?: string; readonly content?: Buffer });

/** Parses the output of `inspectPath`, a sha256sum(1) line and an optional `content` line with the content. */
export function parseFileState(out: Buffer): FileState {
  const { state, rest } = parsePathState(out);
  if (state.type !== 'file') return state;
  const sha256 = rest.toString('latin1', 0, 64);
  const marker = rest.indexOf('\ncontent\n');
  return marker === -1 ? { ...state, sha256 } : { ...state, sha256, content: rest.subarray(marker + 9) };
}

/** Account names may contain spaces (`domain users`) but not colons (passwd(5)). */
export const statFormat = '%f %u %g %U:%G';

interface PathQuery {
  /** The value of `$p` when the script runs `stat -c FORMAT "$p"` or `sha256sum <"$p"`. */
  readonly path: string;
  /** True if the script runs sha256sum. */
  readonly needsChecksum: boolean;
  readonly script: Script;
}

/**
 * Makes a path probe batchable. A batch runs stat(1) and sha256sum(1) once for all paths, and shell functions with the
 * same names serve each script from those results.
 */
export const batchedPathScript = batchable<PathQuery>(
  ({ script }) => script,
  (queries) => {
    const marker = `${randomBytes(16).toString('hex')}\n`;
    const scripts = queries.map(
      ({ script }) => sh`( ${script}
) || exit
printf %s ${marker}`,
    );
    return { script: lines(defineCachedCommands(queries), ...scripts), answers: (out) => splitAt(out, marker) };
  },
);

// The result and the path are separated by `//` or two spaces, neither of which occurs in a result.
const defineCachedCommands = (queries: readonly PathQuery[]): Script => sh`
stat_cache=$(stat -c ${`${statFormat}//%n`} ${uniquePaths(queries)} 2>/dev/null)
set --
for path in ${uniquePaths(queries.filter(({ needsChecksum }) => needsChecksum))}; do
  if [ -f "$path" ] && [ ! -h "$path" ]; then set -- "$@" "$path"; fi
done
checksum_cache=$(sha256sum "$@" 2>/dev/null </dev/null)
lookup() {
  cached=
  IFS=${'\n'}; set -f
  for line in $1; do
    head=\${line%%"$2"*}
    if [ "$line" = "$head$2$p" ]; then cached=$head; break; fi
  done
  unset IFS; set +f
  [ "$cached" ]
}
stat() { if [ "$2" = ${statFormat} ] && lookup "$stat_cache" //; then printf '%s\n' "$cached"; else command stat "$@"; fi; }
sha256sum() { if lookup "$checksum_cache" '  '; then printf '%s  -\n' "$cached"; else command sha256sum "$@"; fi; }`;

const uniquePaths = (queries: readonly PathQuery[]): readonly string[] => [...new Set(queries.map(({ path }) => path))];

const splitAt = (out: Buffer, marker: string): readonly Buffer[] =>
  out
    .toString('latin1')
    .split(marker)
    .slice(0, -1)
    .map((part) => Buffer.from(part, 'latin1'));
