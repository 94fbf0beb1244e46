import { hash } from 'node:crypto';
import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import type { Resource } from '../contract.ts';
import { editResource, type PartOptions, type TextState, textOf } from './edit.ts';
import { isContinued, listContextNotes } from './line-context.ts';
import { validateOwnership } from './ownership.ts';
import { absolutePath } from './paths.ts';
import {
  afterMark,
  insertLines,
  joinLines,
  lineMatcher,
  splitLines,
  type TextLine,
  toByteString,
  withoutMark,
} from './text-lines.ts';

export interface LineOptions extends PartOptions {
  /** The full line, without a line ending. */
  readonly line: string;
  /**
   * Selects the line to replace; `.` matches any character. Multiple matches collapse into one line at the position of
   * the first. No other line can then override it, and it stays in the global section of files such as sshd_config,
   * before any `Match`.
   */
  readonly match?: RegExp;
  /** Inserts a new line below the last match. Default: at the end of the file. */
  readonly after?: RegExp;
  /**
   * Keeps the line above the first match, such as `/^Match /` in sshd_config. That line and everything below it is left
   * alone, even where it matches `match`.
   */
  readonly before?: RegExp;
}

/**
 * Ensures that the file contains `line` exactly once. Other lines, line endings (including CRLF), the owner and mode
 * are preserved. If `match` is set, no other line matches it, so it does not matter whether the program uses the first
 * or the last. A symlink is refused.
 * @throws BadInput if `line` contains a line break
 * @example
 * ```ts
 * await ensure(
 *   line('/etc/ssh/sshd_config', { line: 'X11Forwarding no', match: /^X11Forwarding /, before: /^Match / }),
 * );
 * ```
 */
export function line(path: string, options: LineOptions): Resource<TextState> {
  const { line: desired, mode } = options;
  validateOwnership({ mode });
  if (/[\r\n\0]/.test(desired))
    throw badInput(`line ${path}: ${JSON.stringify(desired)} is not a single line`, {
      fix: 'use block() for multiple lines',
    });
  if (lineMatcher(options.before)({ body: toByteString(desired), end: '' }))
    throw badInput(
      `line ${path}: ${JSON.stringify(desired)} matches \`before\`, so it cannot be above the first match`,
      {
        fix: 'make `before` more specific',
      },
    );
  const body = toByteString(desired);
  const resource = editResource('line', path, desired, {
    action: 'write line',
    edit: (before) => withLine(before, body, options),
    create: options.create === true ? (mode ?? 0o644) : undefined,
    mode,
    validate: options.validate,
    replacesLines: true,
    addsText: true,
    placement: (options.after ?? options.before) && `${options.after} ${options.before}`,
    evidence: { paths: [absolutePath('line', path)], digest: hash('sha256', desired) },
  });
  const linesOf = (state: TextState): readonly TextLine[] => splitLines(withoutMark(textOf(state)));
  const notes = (state: TextState): readonly string[] => {
    // With `after`, the author has chosen what is above the line.
    const lines = options.after === undefined ? linesOf(state) : [];
    const index = lines.findIndex((current) => current.body === body);
    return index === -1 ? [] : listContextNotes(path, lines, index, index).map((note) => `line ${path}: ${note}`);
  };
  return {
    ...resource,
    probe: { ...resource.probe, notes },
    refuse: (state) => resource.refuse?.(state) ?? continuedLineError(path, linesOf(state), body, options),
  };
}

/** The rest of a continued line would become a line of its own, which a shell would run as a command. */
function continuedLineError(
  path: string,
  lines: readonly TextLine[],
  desired: string,
  { match, before }: Placement,
): KonvergeError | undefined {
  if (match === undefined || desired.endsWith('\\')) return undefined;
  const matches = lineMatcher(match);
  const end = lines.findIndex(lineMatcher(before));
  const index = lines.slice(0, end === -1 ? lines.length : end).findIndex((current, i) => {
    const next = lines[i + 1];
    return (
      isContinued(current.body) && matches(current) && next !== undefined && next.body.trim() !== '' && !matches(next)
    );
  });
  if (index === -1) return undefined;
  return refused(`line ${index + 1} of ${path} ends in a backslash, and replacing it would leave its rest behind`, {
    fix: 'extend `match` to the lines that continue it, or use edit() or ini()',
  });
}

/** Returns `text` with the desired line exactly once. Both are byte strings. Pure and idempotent. */
export function withLine(text: string, desired: string, placement: Placement): string {
  return afterMark(text, (rest) => {
    const lines = splitLines(rest);
    const end = lines.findIndex(lineMatcher(placement.before));
    return joinLines(placeLine(lines, end === -1 ? lines.length : end, desired, placement));
  });
}

type Placement = Pick<LineOptions, 'match' | 'after' | 'before'>;

/** Places the line among the first `end` lines. */
function placeLine(
  all: readonly TextLine[],
  end: number,
  desired: string,
  { match, after }: Placement,
): readonly TextLine[] {
  const lines = all.slice(0, end);
  const matches = lineMatcher(match);
  const isReplaced = (current: TextLine): boolean => current.body === desired || matches(current);
  const firstMatch = lines.findIndex(matches);
  const position = firstMatch === -1 ? lines.findIndex(isReplaced) : firstMatch;
  if (position === -1) {
    const anchor = lines.findLastIndex(lineMatcher(after));
    return insertLines(all, anchor === -1 ? end : anchor + 1, [desired]);
  }
  const placed: TextLine[] = [];
  all.forEach((current, i) => {
    if (i === position) placed.push({ body: desired, end: current.end });
    else if (i >= end || !isReplaced(current)) placed.push(current);
  });
  return placed;
}
