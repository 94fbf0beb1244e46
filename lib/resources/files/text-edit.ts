import { isUtf8 } from 'node:buffer';
import { probeFailed, refused } from '../../core/errors.ts';
import { sh } from '../../script/sh.ts';
import type { Change, Probe, Writer } from '../contract.ts';
import { parseOrThrow } from '../parse.ts';
import { atomicRewrite, atomicWrite } from './atomic-write.ts';
import { formatMode } from './ownership.ts';
import {
  type Absent,
  describeType,
  inspectPath,
  type Link,
  type Node,
  parsePathState,
  typeChange,
} from './path-probe.ts';
import { joinLines, splitLines } from './text-lines.ts';

export type TextState = Absent | Link | (Node & { readonly content?: Buffer });

/** A file of which only a part is wished for: what it shall be is worked out here, from all that it holds. */
export const textProbe = (path: string): Probe<TextState> => ({
  script: inspectPath(path, sh`if [ -f "$p" ]; then cat "$p"; fi`),
  parse(out) {
    const { state, rest } = parsePathState(out);
    return state.type === 'file' ? { ...state, content: rest } : state;
  },
});

/** A wish about a part of a file that others write too. */
export interface Edit {
  /**
   * The whole new text, made of the whole old one; `''` for a file that is missing. Pure, and of its own result it makes the
   * same again. Both have one character a byte, so what is in no known encoding passes unharmed: see `asBytes`.
   */
  readonly edit: (before: string) => string;
  /** makes a missing file with this mode; undefined = a missing file is refused, when the edit adds to it */
  readonly create?: number | undefined;
  /** undefined = the mode stays */
  readonly mode?: number | undefined;
}

const bytesIn = (state: TextState): Buffer =>
  'content' in state && state.content !== undefined ? state.content : Buffer.alloc(0);

const edited = (before: Buffer, { edit }: Edit): Buffer => Buffer.from(edit(before.toString('latin1')), 'latin1');

/** @throws Refused when the text cannot be edited safely */
export function editChanges(state: TextState, path: string, wish: Edit): readonly Change[] {
  if (state.type !== 'file' && state.type !== 'absent') return [typeChange(state, 'file')];
  const before = bytesIn(state);
  const after = edited(before, wish);
  const changes: Change[] = [];
  if (!before.equals(after)) {
    const from = state.type === 'absent' ? {} : { from: 'not as wished' };
    const isPrivate = state.type === 'file' && (state.mode & 0o004) === 0;
    changes.push({ path, ...from, to: 'as wished', text: shown(before, after, isPrivate) });
  }
  if (state.type === 'file' && wish.mode !== undefined && state.mode !== wish.mode) {
    changes.push({ path: 'mode', from: formatMode(state.mode), to: formatMode(wish.mode) });
  }
  return changes;
}

/** As UTF-8 where it is that. What not everybody on the host may read, such as a password in fstab, is not shown as context. */
function shown(before: Buffer, after: Buffer, isPrivate: boolean): { readonly before: string; readonly after: string } {
  const encoding = isUtf8(before) && isUtf8(after) ? 'utf8' : 'latin1';
  const [old, wished] = [before.toString(encoding), after.toString(encoding)];
  return isPrivate ? { before: without(old, wished), after: without(wished, old) } : { before: old, after: wished };
}

function without(text: string, other: string): string {
  const there = new Set(splitLines(other).map(({ body }) => body));
  return joinLines(splitLines(text).filter(({ body }) => !there.has(body)));
}

/**
 * Writes the edited file. Everything else about it stays: its other bytes, owner, mode, ACLs, extended attributes, label.
 * @throws Refused when the file is missing and may not be made, or is a symlink or no file at all
 */
export async function applyEdit(host: Writer, path: string, wish: Edit, state: TextState): Promise<void> {
  const before = bytesIn(state);
  const content = edited(before, wish);
  if (state.type === 'file') return atomicRewrite(host, path, { content, before, mode: wish.mode });
  if (state.type !== 'absent') {
    throw refused(`${path} is a ${describeType(state)}`, { fix: 'name the file itself, or put a regular file there' });
  }
  if (wish.create === undefined) {
    throw refused(`${path} does not exist`, { fix: 'install what brings it first, or make it with file()' });
  }
  return atomicWrite(host, path, { content, mode: wish.create, owner: 'root', group: 'root' });
}

/** For an `apply` that edits such a file besides other things: reads it, and writes it when something is to change. */
export async function editFile(host: Writer, path: string, wish: Edit): Promise<void> {
  const probe = textProbe(path);
  const { stdout } = await host.run(probe.script, { what: `read ${path}`, secret: true });
  const state = parseOrThrow(
    () => probe.parse(stdout),
    (cause) => probeFailed(`nobody here understands what the host says of ${path}`, { cause, ran: probe.script.text }),
  );
  if (editChanges(state, path, wish).length > 0) await applyEdit(host, path, wish, state);
}
