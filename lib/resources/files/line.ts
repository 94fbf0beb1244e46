import { createHash } from 'node:crypto';
import { badInput } from '../../core/errors.ts';
import type { Resource } from '../contract.ts';
import { edited } from './edit.ts';
import { absolutePath } from './paths.ts';
import type { TextState } from './text-edit.ts';
import { insertLines, joinLines, matcher, splitLines, type TextLine, toByteString } from './text-lines.ts';

export interface LineOptions {
  /** the whole line, without its end */
  readonly line: string;
  /**
   * names the line that it replaces; `.` stands for any character. Several that match become one, at the place of the first:
   * none can contradict it, and in files that are read in parts (`Match` of sshd_config) the first part is the general one.
   */
  readonly match?: RegExp;
  /** where it goes when it is new: below the last line that matches; default: the end of the file */
  readonly after?: RegExp;
}

/**
 * The file holds `line` exactly once; its other lines, line ends (also CRLF), owner and mode are kept. When `match` is
 * given no other line matches it: whichever of several the program heeds, first or last, it is this one.
 * A missing file and a symlink are refused.
 * @throws BadInput when `line` has more than one line
 */
export function line(path: string, options: LineOptions): Resource<TextState> {
  const wished = options.line;
  if (/[\r\n\0]/.test(wished))
    throw badInput(`line ${path}: ${JSON.stringify(wished)} is not one line`, {
      fix: 'for several lines there is block',
    });
  return {
    ...edited('line', path, wished, { edit: (before) => withLine(before, toByteString(wished), options) }),
    evidence: { paths: [absolutePath('line', path)], digest: createHash('sha256').update(wished).digest('hex') },
  };
}

/** `text` with `wished` as a line exactly once, both with one character a byte. Pure; a second time it changes nothing. */
export function withLine(text: string, wished: string, { match, after }: Pick<LineOptions, 'match' | 'after'>): string {
  const all = splitLines(text);
  const replaces = matcher(match);
  const stale = (each: TextLine): boolean => each.body === wished || replaces(each);
  const matching = all.findIndex(replaces);
  const place = matching === -1 ? all.findIndex(stale) : matching;
  if (place === -1) {
    const below = all.findLastIndex(matcher(after));
    return joinLines(insertLines(all, below === -1 ? all.length : below + 1, [wished]));
  }
  return joinLines(
    all.flatMap((each, i) => {
      if (i === place) return [{ ...each, body: wished }];
      return stale(each) ? [] : [each];
    }),
  );
}
