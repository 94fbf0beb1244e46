import { hash } from 'node:crypto';
import { formatCount } from '../../core/count.ts';
import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { fault, reportFault } from '../../core/faults.ts';
import { extendBatchable } from '../batched-write.ts';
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
  /**
   * Which matches are replaced. `last` keeps the others, as Ansible's `lineinfile` does, and so does `first`. The default
   * acts as `all`, but removing the active lines of other keys is then a fault.
   */
  readonly replace?: 'all' | 'first' | 'last';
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
 * are preserved. By default no other line matches `match`, so it does not matter whether the program uses the first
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
  if (![undefined, 'all', 'first', 'last'].includes(options.replace))
    throw badInput(`line ${path}: \`replace\` is ${JSON.stringify(options.replace)}`, {
      fix: "write 'all', 'first' or 'last'",
    });

  const body = toByteString(desired);
  const resource = editResource('line', path, desired, {
    traits: { hasOneContent: true },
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

  return extendBatchable(resource, {
    probe: { ...resource.probe, notes },
    diff(state, ...rest) {
      const removed = listReplaced(linesOf(state), body, options).length - 1;
      const changes = resource.diff(state, ...rest);
      return removed > 0
        ? [...changes, { path: `remove ${formatCount(removed, 'other matching line')}`, isDetail: true }]
        : changes;
    },
    refuse(state) {
      const lines = linesOf(state);
      const error = resource.refuse?.(state) ?? continuedLineError(path, lines, body, options);
      if (error === undefined && options.replace === undefined) reportOtherKeys(path, lines, body, options);
      return error;
    },
  });
}

const isActive = (body: string): boolean => !/^\s*(?:[#;]|\/\/|$)/.test(body);

/** Returns `ssl` for `ssl = on`, `SSL on` and `#ssl: on`. A word such as `export` is not the key. */
const keyOf = (body: string): string | undefined =>
  /^[\s#;]*(?:(?:export|alias|set|setenv|define)\s+)?([^\s=:]*)/.exec(body.toLowerCase())?.[1];

/** A single match with another key is a renamed setting. The message quotes no line, because the file may hold secrets. */
function reportOtherKeys(path: string, lines: readonly TextLine[], desired: string, placement: Placement): void {
  const replaced = listReplaced(lines, desired, placement);
  const hasOtherKey = (body = ''): boolean => isActive(body) && keyOf(body) !== keyOf(desired);
  const numbers = replaced.filter((index) => hasOtherKey(lines[index]?.body)).map((index) => index + 1);
  if (replaced.length < 2 || numbers.length === 0) return;
  reportFault(
    fault('line-removes-other-keys', {
      message: `line ${path}: ${placement.match} also removes ${formatCount(numbers.length, 'active line')} with another key, starting at line ${numbers[0]}`,
      fix: "make `match` end after the key; or set replace: 'last' to replace only the last match, as Ansible does, or replace: 'all' to remove the lines",
    }),
  );
}

/** The rest of a continued line would become a line of its own, which a shell would run as a command. */
function continuedLineError(
  path: string,
  lines: readonly TextLine[],
  desired: string,
  placement: Placement,
): KonvergeError | undefined {
  if (placement.match === undefined || desired.endsWith('\\')) return undefined;
  const replaced = new Set(listReplaced(lines, desired, placement));
  const index = [...replaced].find(
    (i) => isContinued(lines[i]?.body ?? '') && (lines[i + 1]?.body.trim() ?? '') !== '' && !replaced.has(i + 1),
  );
  if (index === undefined) return undefined;
  return refused(`line ${index + 1} of ${path} ends in a backslash, and replacing it would leave its rest behind`, {
    fix: 'extend `match` to the lines that continue it, or use edit() or ini()',
  });
}

/** Returns `text` with the desired line. Both are byte strings. Pure and idempotent. */
export const withLine = (text: string, desired: string, placement: Placement): string =>
  afterMark(text, (rest) => joinLines(placeLine(splitLines(rest), desired, placement)));

type Placement = Pick<LineOptions, 'match' | 'replace' | 'after' | 'before'>;

function selectSearched(lines: readonly TextLine[], { before }: Placement): readonly TextLine[] {
  const end = lines.findIndex(lineMatcher(before));
  return end === -1 ? lines : lines.slice(0, end);
}

/** Returns the index of the line that becomes the desired one, and then those of the lines to remove. */
function listReplaced(all: readonly TextLine[], desired: string, placement: Placement): readonly number[] {
  const { match, replace = 'all' } = placement;
  const lines = selectSearched(all, placement);
  const find = (test: (current: TextLine) => boolean): readonly number[] =>
    lines.flatMap((current, index) => (test(current) ? [index] : []));
  const matching = find(lineMatcher(match));
  const equal = find(({ body }) => body === desired);
  if (replace === 'all') return [...new Set([...matching, ...equal])];
  // A line that does not match its own pattern would otherwise replace one more match in each run.
  const candidates = equal.some((index) => !matching.includes(index)) ? equal : matching;
  return replace === 'first' ? candidates.slice(0, 1) : candidates.slice(-1);
}

function placeLine(lines: readonly TextLine[], desired: string, placement: Placement): readonly TextLine[] {
  const [position, ...others] = listReplaced(lines, desired, placement);
  if (position === undefined) {
    const searched = selectSearched(lines, placement);
    const anchor = searched.findLastIndex(lineMatcher(placement.after));
    return insertLines(lines, anchor === -1 ? searched.length : anchor + 1, [desired]);
  }
  const removed = new Set(others);
  return lines
    .map((current, index) => (index === position ? { body: desired, end: current.end } : current))
    .filter((_, index) => !removed.has(index));
}
