/** The values of each directive of a systemd unit, in order, by names such as `Service.LimitNOFILE`. */
export type Directives = ReadonlyMap<string, readonly string[]>;

/** Parses a unit or a drop-in: systemd.syntax(7). A line that is no assignment becomes a directive without a value. */
export function parseUnit(text: string): Directives {
  const directives = new Map<string, readonly string[]>();
  const logicalLines = text
    .replaceAll(/^[ \t]*[#;].*\n?/gm, '')
    .replaceAll(/\\\r?\n/g, ' ')
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);
  let section = '';
  for (const line of logicalLines) {
    const header = /^\[(.+)\]$/.exec(line)?.[1];
    if (header !== undefined) {
      section = header;
      continue;
    }
    const [key = '', ...value] = line.split('=');
    const name = `${section}.${key.trim()}`;
    directives.set(name, [...(directives.get(name) ?? []), value.join('=').trim()]);
  }
  return directives;
}

/** A word in which quotes may enclose spaces. */
const wordPattern = /(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\\.|[^\s"'\\])+/gs;

/** Splits a value into words, which keep their quotes. */
export const listQuotedWords = (text: string): readonly string[] => text.match(wordPattern) ?? [];

/** Removes the quotes and escapes of a word. */
export const unquote = (word: string): string =>
  word.replaceAll(/"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|(\\.)/gs, '$1$2$3').replaceAll(/\\(.)|%(%)/gs, '$1$2');

export const splitWords = (text: string): readonly string[] => listQuotedWords(text).map(unquote);
