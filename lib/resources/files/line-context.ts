// Finds the surroundings in which a line is in the file, but may not have its effect. A note quotes no line of the file,
// because that may hold secrets.

import type { TextLine } from './text-lines.ts';

/** A backslash that is attached to a word may end a Windows path. */
export const isContinued = (body: string): boolean => /[ \t,]\\$/.test(body) && !/^[ \t]*[#;]/.test(body);

/** Returns notes about the lines `first` to `last`. Each continues a sentence that starts with the resource. */
export function listContextNotes(
  path: string,
  lines: readonly TextLine[],
  first: number,
  last: number,
): readonly string[] {
  const body = lines[first]?.body ?? '';
  const isJoined = isContinued(lines[first - 1]?.body ?? '') && !/^[ \t]/.test(body) && !isContinued(body);
  return [
    ...(isJoined
      ? [`line ${first} ends in a backslash, so line ${first + 1} may count as a part of it; remove the backslash`]
      : []),
    ...(/\/sshd_config(\.d\/[^/]+)?$/.test(path) ? listSshdNotes(lines, first, last) : []),
  ];
}

interface Directive {
  readonly index: number;
  /** In lower case, because sshd ignores the case. */
  readonly keyword: string;
  readonly value: string;
  readonly isIndented: boolean;
}

/** sshd uses every line with one of these keywords, and only the first with any other. */
const cumulative =
  /^(acceptenv|(allow|deny)(users|groups)|hostkey|hostcertificate|include|listenaddress|port|subsystem)$/;

function listSshdNotes(lines: readonly TextLine[], first: number, last: number): readonly string[] {
  const directives = lines.flatMap(({ body }, index): readonly Directive[] => {
    const [, indent, keyword, value = ''] = /^([ \t]*)(\w+)[ \t=]+(.*)/s.exec(body) ?? [];
    if (keyword === undefined) return [];
    return [{ index, keyword: keyword.toLowerCase(), value: value.trimEnd(), isIndented: indent !== '' }];
  });
  const above = directives.filter(({ index }) => index < first);
  const own = directives.filter(({ index }) => first <= index && index <= last);
  const ownMatch = own.findIndex(({ keyword }) => keyword === 'match');
  const settings = ownMatch === -1 ? own : own.slice(0, ownMatch);
  const match = above.findLast(({ keyword }) => keyword === 'match');
  if (match !== undefined && match.value.toLowerCase() !== 'all') {
    const setting = settings.find(({ isIndented }) => !isIndented);
    if (setting === undefined) return [];
    const fix = 'move it above the first Match, or indent it if that is intended';
    return [`line ${setting.index + 1} applies only to the Match in line ${match.index + 1}; ${fix}`];
  }
  if (match !== undefined) return [];
  return settings.flatMap(({ index, keyword, value }) => {
    const winner = cumulative.test(keyword) ? undefined : above.find((other) => other.keyword === keyword);
    if (winner === undefined || winner.value === value) return [];
    return [
      `sshd ignores line ${index + 1}, because line ${winner.index + 1} has the same keyword; replace or remove that line`,
    ];
  });
}
