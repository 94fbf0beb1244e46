import type { Resource } from '../contract.ts';
import { absolutePath } from './paths.ts';
import { applyEdit, type Edit, editChanges, type TextState, textProbe } from './text-edit.ts';
import { mapLines } from './text-lines.ts';

export interface EditOptions {
  /** what is so afterwards, in words: `mn01 is on no loopback address` */
  readonly name: string;
  /** what becomes of a line, given without its end; undefined = it goes. Pure, and of its own result it makes the same again. */
  readonly each: (line: string) => string | undefined;
}

/**
 * Every line of the file is as `each` leaves it: for what neither `line` nor `block` can say about a file that others write
 * too. Its other bytes, owner, mode, ACLs, extended attributes and SELinux label stay. A symlink is refused.
 */
export const edit = (path: string, { name, each }: EditOptions): Resource<TextState> =>
  edited('edit', path, name, { edit: (before) => mapLines(before, each) });

/** Any wish about a part of a file. id = `path: name` */
export function edited(kind: string, path: string, name: string, wish: Edit): Resource<TextState> {
  const at = absolutePath(kind, path);
  return {
    kind,
    id: `${path}: ${name}`,
    probe: textProbe(at),
    diff: (state) => editChanges(state, kind, wish),
    apply: (host, state) => applyEdit(host, at, wish, state),
  };
}
