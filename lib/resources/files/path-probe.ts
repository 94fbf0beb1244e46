import type { Script } from '../../script/sh.ts';
import type { Change, Probe } from '../contract.ts';
import type { Attributes } from './ownership.ts';
import { type PathQuery, pathScript } from './path-script.ts';
import { throwIfUntrusted } from './safe-path.ts';

export type ParentDirectory = Pick<Attributes, 'mode' | 'uid'>;

export interface Node extends Attributes {
  readonly type: 'file' | 'directory' | 'device, socket or pipe';
  /** Set if the probe has read the directories above a file, and other users cannot enter one of them. */
  readonly isInPrivateDirectory?: true;
  /** For a query with `parents`: the directories above it, from the nearest. Missing if only root can have created it. */
  readonly parents?: readonly ParentDirectory[];
}

interface Absent {
  readonly type: 'absent';
  /** Set if the login user cannot enter a directory above the path, which may therefore exist. */
  readonly isUnreadable?: true;
}

type AbsentOrLink = Absent | { readonly type: 'symlink'; readonly target: string };

/** The state of a path. Symlinks are never followed. */
export type PathState = AbsentOrLink | Node;

/**
 * Prints `absent`, or `symlink` and the target, or a `statFormat` line. For a regular file, the output of `extra`
 * follows, which reads the file as `$p`.
 */
export const inspectPath = (path: string, extra?: Script): Script => pathScript({ path, extra });

/** Reads the state of a path. With `follow`, that of the target of a trusted symlink. */
export const pathProbe = (query: Pick<PathQuery, 'path' | 'follow' | 'parents'>): Probe<PathState> => ({
  script: pathScript(query),
  parse: (out) => parsePathState(out).state,
});

/**
 * Parses the output of `inspectPath`. `rest` is the output after the first line.
 * @throws Refused if the path leads through a link that another user controls
 */
export function parsePathState(out: Buffer): { readonly state: PathState; readonly rest: Buffer } {
  throwIfUntrusted(out);
  const end = out.indexOf('\n');
  const head = out.toString('utf8', 0, end);
  const rest = out.subarray(end + 1);
  if (head === 'absent') return { state: { type: 'absent' }, rest };
  if (head === 'unreadable') return { state: { type: 'absent', isUnreadable: true }, rest };
  if (head === 'symlink') return { state: { type: 'symlink', target: rest.toString().replace(/\n$/, '') }, rest };

  const [, parents, stat = head] = /^parents ([^/]*)\/(.*)$/.exec(head) ?? [];
  return { state: { ...parseStatLine(stat), ...(parents !== undefined && { parents: parseParents(parents) }) }, rest };
}

/** Parses the output of `print_parents` in parents.sh. */
export const parseParents = (text: string): readonly ParentDirectory[] =>
  [...text.matchAll(/([\da-f]+):(\d+)/g)].map(([, mode = '', uid = '']) => ({ mode: Number.parseInt(mode, 16), uid }));

export const isUnreadable = (state: PathState): boolean => state.type === 'absent' && state.isUnreadable === true;

/** Whether the path is known not to exist. */
export const isMissing = (state: PathState): boolean => state.type === 'absent' && !isUnreadable(state);

const typeBits = 0o170000;
const types = new Map<number, Node['type']>([
  [0o100000, 'file'],
  [0o040000, 'directory'],
]);

export function parseStatLine(head: string): Node {
  const [, raw = '', uid = '', gid = '', owner = '', group = ''] =
    /^([0-9a-f]+) (\d+) (\d+) ([^:]*):(.*)$/.exec(head) ?? [];
  if (raw === '') throw new TypeError(`unexpected stat output: ${head}`);
  const bits = Number.parseInt(raw, 16);
  const type = types.get(bits & typeBits) ?? 'device, socket or pipe';
  return { type, mode: bits & 0o7777, uid, gid, owner, group };
}

/** Like `parsePathState`, for a query with `directories`. A fake host of konverge/testing lists none. */
export function parseWithDirectories(out: Buffer): ReturnType<typeof parsePathState> {
  const { state, rest } = parsePathState(out);
  if (state.type !== 'file') return { state, rest };

  const start = rest.toString('latin1', 0, rest.indexOf('\ncontent\n') + '\ncontent\n'.length);
  const [header = ''] = /^(?:directory [\da-f]+\n)+content\n/.exec(start) ?? [];
  const isPrivate = [...header.matchAll(/ (\w+)/g)].some(([, mode = '']) => (Number.parseInt(mode, 16) & 0o001) === 0);
  return { state: isPrivate ? { ...state, isInPrivateDirectory: true } : state, rest: rest.subarray(header.length) };
}

export const describeType = (state: PathState): string =>
  state.type === 'symlink' ? `symlink to ${state.target}` : state.type;

export const typeChange = (state: PathState, to: string): Change => ({ path: 'type', from: describeType(state), to });

/** `sha256`, `content` and `hasAcl` are set for a regular file if the probe printed them. */
export type FileState =
  AbsentOrLink | (Node & { readonly sha256?: string; readonly content?: Buffer; readonly hasAcl?: boolean });

/** Parses the output of `inspectPath`, a sha256sum(1) line and optionally an `acl` line, or a `content` line with the content. */
export function parseFileState(out: Buffer): FileState {
  const { state, rest } = parseWithDirectories(out);
  if (state.type !== 'file') return state;
  const sha256 = rest.toString('latin1', 0, 64);
  if (rest.toString('latin1', 64, 80) === '  -\nacl\n') return { ...state, sha256, hasAcl: true };
  const marker = rest.indexOf('\ncontent\n');
  return marker === -1 ? { ...state, sha256 } : { ...state, sha256, content: rest.subarray(marker + 9) };
}
