type Part = 'any' | ((sign: string) => boolean);

/**
 * Whether a whole name fits the glob: fnmatch(3) as far as names need it, `*`, `?`, `[a-c]`, `[!abc]`, `\*`. A bracket that is
 * never closed stands for itself, a range that runs backwards for nothing. `not`: what turns a set round; that of the C library takes
 * `^` too, Python's does not. No regular expression is made of it: those of somebody else's text may be none, or take for ever.
 */
export function globMatcher(glob: string, not: '!' | '!^' = '!'): (name: string) => boolean {
  const parts = partsOf(Array.from(glob), not);
  return (name) => fits(parts, Array.from(name));
}

function partsOf(glob: readonly string[], not: string): readonly Part[] {
  const parts: Part[] = [];
  const lastEnd = glob.lastIndexOf(']');
  for (let at = 0; at < glob.length; at++) {
    const sign = glob[at];
    const isNot = not.includes(glob[at + 1] ?? ' ');
    const first = isNot ? at + 2 : at + 1;
    // The first sign of a set may be the bracket itself.
    const end = sign === '[' && first < lastEnd ? glob.indexOf(']', first + 1) : -1;
    if (end >= 0) {
      const set = setOf(glob.slice(first, end));
      parts.push((each) => set(each) !== isNot);
      at = end;
    } else if (sign === '*') parts.push('any');
    else if (sign === '?') parts.push(() => true);
    else {
      if (sign === '\\' && at + 1 < glob.length) at += 1;
      const itself = glob[at];
      parts.push((each) => each === itself);
    }
  }
  return parts;
}

function setOf(signs: readonly string[]): (sign: string) => boolean {
  const ranges: (readonly [string, string])[] = [];
  for (let at = 0; at < signs.length; at++) {
    const from = signs[at] ?? '';
    const to = signs[at + 1] === '-' ? signs[at + 2] : undefined;
    ranges.push([from, to ?? from]);
    if (to !== undefined) at += 2;
  }
  return (sign) => ranges.some(([from, to]) => from <= sign && sign <= to);
}

/** Only the last `*` is ever gone back to, so the time is at most the product of both lengths. */
function fits(parts: readonly Part[], name: readonly string[]): boolean {
  let part = 0;
  let at = 0;
  let star = -1;
  let from = 0;
  while (at < name.length) {
    const wished = parts[part];
    if (wished === 'any') {
      star = part;
      from = at;
      part += 1;
    } else if (wished?.(name[at] ?? '') === true) {
      part += 1;
      at += 1;
    } else if (star >= 0) {
      from += 1;
      at = from;
      part = star + 1;
    } else return false;
  }
  return parts.slice(part).every((each) => each === 'any');
}
