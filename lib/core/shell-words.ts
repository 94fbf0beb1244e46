/**
 * Splits a line as Python's shlex.split(comments=True) does in POSIX mode: quotes are removed, a backslash escapes the
 * next character, and `#` starts a comment. Returns undefined if a quote is not closed.
 */
export function splitWords(line: string): readonly string[] | undefined {
  const words: string[] = [];
  let rest = line.trimStart();
  while (rest !== '' && !rest.startsWith('#')) {
    let word = '';
    while (rest !== '' && !/^[\s#]/.test(rest)) {
      const piece = /^'([^']*)'|^"((?:[^"\\]|\\.)*)"|^\\(.)|^[^\s#'"\\]+/s.exec(rest);
      if (piece === null) return undefined;
      const [unquoted, single, double, escaped] = piece;
      word += single ?? double?.replaceAll(/\\(["\\])/g, '$1') ?? escaped ?? unquoted;
      rest = rest.slice(unquoted.length);
    }
    words.push(word);
    rest = rest.trimStart();
  }
  return words;
}
