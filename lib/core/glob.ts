type Token = 'any' | ((char: string) => boolean);

/**
 * Returns a predicate that matches a whole name against an fnmatch(3) glob: `*`, `?`, `[a-c]`, `[!abc]`, `\*`. An
 * unclosed bracket is a literal, and a reversed range matches nothing. The glob is not translated to a regular
 * expression, which for untrusted input could be invalid or backtrack exponentially.
 * @param negations - the characters that negate a set; the C library also accepts `^`, Python does not
 */
export function globMatcher(glob: string, negations: '!' | '!^' = '!'): (name: string) => boolean {
  const tokens = tokenize(Array.from(glob), negations);
  return (name) => matches(tokens, Array.from(name));
}

function tokenize(glob: readonly string[], negations: string): readonly Token[] {
  const tokens: Token[] = [];
  const lastBracket = glob.lastIndexOf(']');
  for (let i = 0; i < glob.length; i++) {
    const char = glob[i];
    const isNegated = negations.includes(glob[i + 1] ?? ' ');
    const first = isNegated ? i + 2 : i + 1;
    // `]` is a literal when it is the first character of a set.
    const end = char === '[' && first < lastBracket ? glob.indexOf(']', first + 1) : -1;
    if (end >= 0) {
      const set = parseSet(glob.slice(first, end));
      tokens.push((candidate) => set(candidate) !== isNegated);
      i = end;
    } else if (char === '*') tokens.push('any');
    else if (char === '?') tokens.push(() => true);
    else {
      if (char === '\\' && i + 1 < glob.length) i += 1;
      const literal = glob[i];
      tokens.push((candidate) => candidate === literal);
    }
  }
  return tokens;
}

function parseSet(chars: readonly string[]): (char: string) => boolean {
  const ranges: (readonly [string, string])[] = [];
  for (let i = 0; i < chars.length; i++) {
    const from = chars[i] ?? '';
    const to = chars[i + 1] === '-' ? chars[i + 2] : undefined;
    ranges.push([from, to ?? from]);
    if (to !== undefined) i += 2;
  }
  return (char) => ranges.some(([from, to]) => from <= char && char <= to);
}

/** Backtracks only to the last `*`, so the time is bounded by the product of both lengths. */
function matches(tokens: readonly Token[], name: readonly string[]): boolean {
  let tokenIndex = 0;
  let i = 0;
  let star = -1;
  let from = 0;
  while (i < name.length) {
    const token = tokens[tokenIndex];
    if (token === 'any') {
      star = tokenIndex;
      from = i;
      tokenIndex += 1;
    } else if (token?.(name[i] ?? '') === true) {
      tokenIndex += 1;
      i += 1;
    } else if (star >= 0) {
      from += 1;
      i = from;
      tokenIndex = star + 1;
    } else return false;
  }
  return tokens.slice(tokenIndex).every((token) => token === 'any');
}
