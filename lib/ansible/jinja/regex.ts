// Runs the Python regular expressions that have an exact equivalent in JavaScript.

import { createContext, Script } from 'node:vm';
import { invalid, unsupported } from './errors.ts';
import { toText } from './format.ts';
import { countSteps } from './limits.ts';
import { decodeEscapes, join, requireAscii, whitespace } from './strings.ts';
import { type Argument, asInteger, asString, bindArguments, isTrue, type Operations, takes, tuple } from './values.ts';

const refuse = (): never => unsupported('this regular expression');
const literal = (character: string): string => `\\u{${character.codePointAt(0)?.toString(16)}}`;

function translateEscape(escaped: string): string {
  if (/^\\[dDwWbfnrtvx]/.test(escaped)) return escaped;
  return /^\\[a-z\d]/i.test(escaped) ? refuse() : literal(escaped.slice(1));
}

function translate(pattern: string, flags: string): string {
  const equivalents: Readonly<Record<string, string>> = {
    '.': flags.includes('s') ? '[^]' : '[^\\n]',
    '^': flags.includes('m') ? '(?<![^\\n])' : '^',
    $: flags.includes('m') ? '(?![^\\n])' : '(?=\\n?$)',
    '\\A': '^',
    '\\Z': '$',
    '\\s': `[${whitespace}]`,
    '\\S': `[^${whitespace}]`,
    '(?P<': '(?<',
  };
  return pattern.replaceAll(/\\.|\[\^?\]?(?:\\.|[^\]\\])*\]?|\(\?P<|\{(?:\d+|\d*,\d*)\}|[.^${}\]]/gsu, (token) => {
    if (token.startsWith('['))
      return token
        .replaceAll(/\\./gsu, (escaped) => (escaped === '\\s' ? whitespace : translateEscape(escaped)))
        .replace(/^(\[\^?)\]/, '$1\\]');
    if (token.startsWith('\\')) return equivalents[token] ?? translateEscape(token);
    return equivalents[token] ?? (token.length === 1 ? literal(token) : token.replace('{,', '{0,'));
  });
}

const timeout = 2000;
const runTask = new Script('task()');
let taskContext: Record<string, unknown> | undefined;

/** Only node:vm can interrupt a match that backtracks exponentially. */
function runWithTimeout(task: () => void): void {
  countSteps(100);
  taskContext ??= createContext();
  taskContext['task'] = task;
  try {
    runTask.runInContext(taskContext, { timeout });
  } catch (error) {
    if (error instanceof SyntaxError) refuse();
    invalid(`a regular expression exceeds the limit of ${timeout} ms`);
  }
}

export function findMatches(
  text: string,
  pattern: Argument,
  ignoreCase: Argument,
  multiline: Argument,
): RegExpExecArray[] {
  const [, inline = '', source = ''] = /^(?:\(\?([ims]+)\))?(.*)$/s.exec(asString(pattern)) ?? [];
  const flags = inline + (isTrue(ignoreCase) ? 'i' : '') + (isTrue(multiline) ? 'm' : '');
  if (flags.includes('i') || /\\[dwb]/i.test(source)) requireAscii(text + source, '\\d, \\w, \\b or ignorecase');
  const translated = translate(source, flags);
  let matches: RegExpExecArray[] = [];
  runWithTimeout(() => {
    matches = [...text.matchAll(new RegExp(translated, flags.includes('i') ? 'giu' : 'gu'))];
  });
  countSteps(matches.length);
  return matches;
}

/** Finds matches whose extent and groups matter, and refuses the cases in which the languages disagree on them. */
const findExactMatches: typeof findMatches = (text, pattern, ...flags) => {
  const matches = findMatches(text, pattern, ...flags);
  const source = asString(pattern).replaceAll(/\\./gs, 'x');
  // After an empty match, Python tries a longer one at the same position.
  if (/[*?}]\?|\|/.test(source) && matches.some((match) => match[0] === '' && match.index < text.length)) refuse();
  // In a repeated group, Python keeps the captures of earlier iterations and accepts an empty iteration.
  if (/[*?|)]\)[*+{]/.test(source) || (/\)[*+?{]/.test(source) && /[*?(:|]\||[*?}]\?\)/.test(source))) refuse();
  if (/\)[*+{]/.test(source) && matches.some((match) => match.some((found) => found === undefined))) refuse();
  return matches;
};

/** Returns the group for a reference such as `\1` or `\g<name>`, or undefined if it did not match. */
function group(match: RegExpExecArray, reference: string): string | undefined {
  const name = reference.replace(/^\\(?:g<(\w+)>|(\d+))$/, '$1$2');
  if (/^\d+$/.test(name) && Number(name) < match.length) return match[Number(name)];
  return match.groups && name in match.groups ? match.groups[name] : invalid('the pattern has no such group');
}

const expand = (replacement: string, match: RegExpExecArray): string =>
  replacement.replaceAll(/\\(?:(g<\w+>|[1-9]\d?(?!\d))|.?)/gs, (all, reference: string | undefined) => {
    if (reference !== undefined) return group(match, all) ?? '';
    if (/^\\[abfnrtv\\]/.test(all)) return decodeEscapes(all);
    return /^\\[a-z\d]?$/i.test(all) ? unsupported('this escape in a replacement') : all;
  });

export const regexFilters: Operations = {
  regex_escape: takes('', (value) => toText(value).replaceAll(/[()[\]{}?*+\-|^$\\.&~# \t\n\r\v\f]/g, '\\$&')),
  regex_findall: takes('regex multiline ignorecase', (value, pattern, multiline, ignoreCase) =>
    findExactMatches(toText(value), pattern, ignoreCase, multiline).map((match) =>
      match.length > 2 ? tuple(match.slice(1).map((found) => found ?? '')) : (match.at(-1) ?? ''),
    ),
  ),
  regex_replace: takes(
    'pattern replacement ignorecase multiline count',
    (value, pattern, replacement = '', ignoreCase, multiline, count = 0n) => {
      const text = toText(value);
      const limit = count === 0n ? undefined : Math.max(asInteger(count), 0);
      const parts: string[] = [];
      let end = 0;
      for (const match of findExactMatches(text, pattern, ignoreCase, multiline).slice(0, limit)) {
        parts.push(text.slice(end, match.index), expand(asString(replacement), match));
        end = match.index + match[0].length;
      }
      return join([...parts, text.slice(end)], '');
    },
  ),
  regex_search: (value, [pattern, ...references], keywords) => {
    const [ignoreCase, multiline] = bindArguments(['ignorecase', 'multiline'], [], keywords);
    if (!references.every((name) => /^\\(?:g<\w+>|\d+)$/.test(asString(name)))) invalid('expected a group such as \\1');
    const [match] = findExactMatches(toText(value), pattern, ignoreCase, multiline);
    if (match === undefined) return null;
    if (references.length === 0) return match[0];
    return references.map((name) => group(match, asString(name)) ?? unsupported('reading a group that did not match'));
  },
};
