import { hash } from 'node:crypto';
import { formatCount } from '../../core/count.ts';
import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { fault, refuseFault, reportFault } from '../../core/faults.ts';
import { extendBatchable } from '../batched-write.ts';
import type { Resource } from '../contract.ts';
import { editResource, type PartOptions, type TextState, textOf } from './edit.ts';
import { isActive } from './line-blocks.ts';
import { findJoinedLine, isContinued } from './line-context.ts';
import { isMeantGlobally, keyOf, type LinePlan, planLine, withLine } from './line-placement.ts';
import { validateOwnership } from './ownership.ts';
import { absolutePath } from './paths.ts';
import { findIntendedMatch, unclearScopeError } from './sshd-config.ts';
import { type DeclaredPart, withSshdFaults } from './sshd-settings.ts';
import { insertLines, lineMatcher, splitLines, type TextLine, toByteString, withoutMark } from './text-lines.ts';

export interface LineOptions extends PartOptions {
  /** The full line, without a line ending. */
  readonly line: string;
  /**
   * Selects the line to replace; `.` matches any character. The matches in one block of the file collapse into one line
   * at the position of the first, so that no other line can override it. Those in other blocks stay.
   */
  readonly match?: RegExp;
  /**
   * Which matches are replaced. `last` keeps the others, as Ansible's `lineinfile` does, and so does `first`. The default
   * acts as `all`, but removing the active lines of other keys is then a fault.
   */
  readonly replace?: 'all' | 'first' | 'last';
  /**
   * Inserts a new line below the last match, and names the block that is searched. Default: at the end of the file, or
   * above the first `Match` of sshd's files.
   */
  readonly after?: RegExp;
  /**
   * Keeps the line above the first match, such as `/^Match /` in sshd_config. That line and everything below it is left
   * alone, even where it matches `match`.
   */
  readonly before?: RegExp;
}

/**
 * Ensures that one block of the file contains `line` exactly once. Other lines, line endings (including CRLF), the
 * owner and mode are preserved. By default no other line of that block matches `match`, so it does not matter whether
 * the program uses the first or the last. A symlink is refused.
 * @throws BadInput if `line` contains a line break
 * @example
 * ```ts
 * await ensure(line('/etc/ssh/sshd_config', { line: 'X11Forwarding no', match: /^X11Forwarding / }));
 * ```
 */
export function line(path: string, options: LineOptions): Resource<TextState> {
  const { line: desired, mode } = options;
  validateOwnership({ mode });
  checkOptions(path, options);

  const body = toByteString(desired);
  const target = absolutePath('line', path);
  const placement = { ...options, path: target };
  const place = (text: string): string => withLine(text, body, placement);
  const matchers = [options.match, options.after, options.before].map(lineMatcher);
  const resource = editResource('line', path, desired, {
    traits: { hasOneContent: true },
    action: 'write line',
    edit: place,
    concerns: (text) =>
      splitLines(text).some((each) => each.body === body || matchers.some((matches) => matches(each))),
    create: options.create === true ? (mode ?? 0o644) : undefined,
    mode,
    validate: options.validate,
    replacesLines: true,
    addsText: true,
    placement: (options.after ?? options.before) && `${options.after} ${options.before}`,
    evidence: { paths: [target], digest: hash('sha256', desired) },
  });

  const linesOf = (state: TextState): readonly TextLine[] => splitLines(withoutMark(textOf(state)));
  const findPart = (state: TextState): DeclaredPart => {
    const lines = linesOf(state);
    const indexes = planLine(lines, body, placement).replaced.filter((index) => lines[index]?.body === body);
    const isGlobal = options.after === undefined && isMeantGlobally(body, placement);
    return { bodies: lines.map((current) => current.body), indexes, global: isGlobal ? indexes[0] : undefined };
  };

  return extendBatchable(resource, {
    probe: withSshdFaults(resource.probe, target, findPart),
    diff(state, ...rest) {
      const changes = resource.diff(state, ...rest);
      const removed = changes.length === 0 ? 0 : planLine(linesOf(state), body, placement).replaced.length - 1;
      return removed > 0
        ? [...changes, { path: `remove ${formatCount(removed, 'other matching line')}`, isDetail: true }]
        : changes;
    },
    refuse(state) {
      const lines = linesOf(state);
      const edit = { path, lines, desired: body, options, ...planLine(lines, body, placement) };
      const error =
        resource.refuse?.(state) ??
        ambiguityError(edit) ??
        scopeError(edit) ??
        continuedLineError(edit) ??
        joinedLineError(edit) ??
        mergedBlocksError(path, textOf(state), place);
      if (error === undefined && options.replace === undefined) reportOtherKeys(edit);
      return error;
    },
  });
}

function checkOptions(path: string, options: LineOptions): void {
  const { line: desired } = options;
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
}

/** What the checks before an edit need. Their messages quote no line, because the file may hold secrets. */
interface PlannedEdit extends LinePlan {
  readonly path: string;
  readonly lines: readonly TextLine[];
  readonly desired: string;
  readonly options: LineOptions;
}

function ambiguityError({ path, ambiguous }: PlannedEdit): KonvergeError | undefined {
  if (ambiguous.length === 0) return undefined;
  return refused(`the lines ${ambiguous.map((index) => index + 1).join(', ')} of ${path} match, in different blocks`, {
    fix: "name the block with `after` or `before`, or set replace: 'first' or 'last'; edit() changes every block",
  });
}

function scopeError({ path, lines, desired, options, replaced }: PlannedEdit): KonvergeError | undefined {
  const isPlaced = replaced.length > 0 || (options.before ?? options.after) !== undefined;
  if (isPlaced || !isMeantGlobally(desired, { path })) return undefined;

  const matches = lineMatcher(options.match);
  const match = findIntendedMatch(
    lines.map(({ body }) => body),
    lines.flatMap((current, index) => (matches(current) ? [index] : [])),
  );
  return match === undefined ? undefined : unclearScopeError(path, match, '`before: /^Match /`');
}

/** The next run would then edit the lines of what is now another block. */
function mergedBlocksError(path: string, text: string, edit: (text: string) => string): KonvergeError | undefined {
  const after = edit(text);
  if (after === text || edit(after) === after) return undefined;
  return refused(`the line would change where the blocks of ${path} start and end`, {
    fix: 'indent it like the line that it replaces, or make `match` more specific',
  });
}

/** A single match with another key is a renamed setting. */
function reportOtherKeys({ path, lines, desired, options, replaced }: PlannedEdit): void {
  const hasOtherKey = (body = ''): boolean => isActive(body) && keyOf(body) !== keyOf(desired);
  const numbers = replaced.filter((index) => hasOtherKey(lines[index]?.body)).map((index) => index + 1);
  if (replaced.length < 2 || numbers.length === 0) return;
  reportFault(
    fault('line-removes-other-keys', {
      message: `line ${path}: ${options.match} also removes ${formatCount(numbers.length, 'active line')} with another key, starting at line ${numbers[0]}`,
      fix: "make `match` end after the key; or set replace: 'last' to replace only the last match, as Ansible does, or replace: 'all' to remove the lines",
    }),
  );
}

/** The rest of a continued line would become a line of its own, which a shell would run as a command. */
function continuedLineError({ path, lines, desired, options, replaced }: PlannedEdit): KonvergeError | undefined {
  if (options.match === undefined || desired.endsWith('\\')) return undefined;
  const index = replaced.find(
    (i) => isContinued(lines[i]?.body ?? '') && (lines[i + 1]?.body.trim() ?? '') !== '' && !replaced.includes(i + 1),
  );
  if (index === undefined) return undefined;
  return refused(`line ${index + 1} of ${path} ends in a backslash, and replacing it would leave its rest behind`, {
    fix: 'extend `match` to the lines that continue it, or use edit() or ini()',
  });
}

/** Concerns a line that is or was appended. With `after`, or a match further up, the author has chosen the place. */
function joinedLineError({
  path,
  lines,
  desired,
  options,
  replaced,
  position,
}: PlannedEdit): KonvergeError | undefined {
  const [index] = replaced;
  const wasAppended = index === position - 1 && lines[index]?.body === desired;
  if (options.after !== undefined || (index !== undefined && !wasAppended)) return undefined;

  const joined = findJoinedLine(path, insertLines(lines, index ?? position, [desired]), index ?? position);
  return joined && refuseFault(joined);
}
