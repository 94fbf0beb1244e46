import { type Script, sh } from '../../script/sh.ts';
import type { Change } from '../contract.ts';
import { lookingAt, statFormat } from './looking.ts';
import type { Attributes } from './ownership.ts';

export interface Absent {
  readonly type: 'absent';
}
export interface Link {
  readonly type: 'symlink';
  readonly target: string;
}
export interface Node extends Attributes {
  readonly type: 'file' | 'directory' | 'device, socket or pipe';
}
/** What is at a path; a symlink is never followed. */
export type PathState = Absent | Link | Node;

/**
 * Prints `absent`, or `symlink` and the target, or what stat(1) says in our format and then what `more` prints; in `more`
 * the path is `$p` and is no link. `isSummed`: it asks sha256sum(1).
 */
export const inspectPath = (path: string, more: Script = sh``, isSummed = false): Script =>
  lookingAt({
    path,
    isSummed,
    script: sh`
p=${path}
if [ -h "$p" ]; then echo symlink; readlink "$p"; exit; fi
if [ ! -e "$p" ]; then echo absent; exit; fi
stat -c ${statFormat} "$p" || exit
${more}`,
  });

export interface Looked {
  readonly state: PathState;
  /** what follows the first line */
  readonly rest: Buffer;
}

export function parsePathState(out: Buffer): Looked {
  const end = out.indexOf('\n');
  const head = out.toString('utf8', 0, end);
  const rest = out.subarray(end + 1);
  if (head === 'absent') return { state: { type: 'absent' }, rest };
  if (head === 'symlink') return { state: { type: 'symlink', target: rest.toString().replace(/\n$/, '') }, rest };
  return { state: node(head), rest };
}

const typeBits = 0o170000;
const types = new Map<number, Node['type']>([
  [0o100000, 'file'],
  [0o040000, 'directory'],
]);

function node(head: string): Node {
  const [, raw = '', uid = '', gid = '', owner = '', group = ''] =
    /^([0-9a-f]+) (\d+) (\d+) ([^:]*):(.*)$/.exec(head) ?? [];
  if (raw === '') throw new TypeError(`stat said: ${head}`);
  const bits = Number.parseInt(raw, 16);
  const type = types.get(bits & typeBits) ?? 'device, socket or pipe';
  return { type, mode: bits & 0o7777, uid, gid, owner, group };
}

export const describeType = (state: PathState): string =>
  state.type === 'symlink' ? `symlink to ${state.target}` : state.type;

export const typeChange = (state: PathState, to: string): Change => ({
  path: 'type',
  from: describeType(state),
  to,
});
