// Finds the shell code in the source that is in none of the scripts that the tests have sent.

interface Template {
  readonly line: number;
  /** Each value is replaced with `/`, which makes its word a path. */
  readonly text: string;
}

/** Reads a template literal from after its opening backtick. `end` follows the closing one. */
function readTemplate(source: string, start: number): { readonly text: string; readonly end: number } {
  let [text, position] = ['', start];
  while (position < source.length && source[position] !== '`') {
    const isValue = source.startsWith('${', position);
    const end = isValue ? skipValue(source, position + 2) : position + (source[position] === '\\' ? 2 : 1);
    text += isValue ? '/' : source.slice(position, end);
    position = end;
  }
  return { text, end: position + 1 };
}

function skipValue(source: string, start: number): number {
  const token = /'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"|[`{}]/g;
  token.lastIndex = start;
  for (let match = token.exec(source); match !== null; match = token.exec(source)) {
    if (match[0] === '}') return token.lastIndex;
    if (match[0] === '{') token.lastIndex = skipValue(source, token.lastIndex);
    if (match[0] === '`') token.lastIndex = readTemplate(source, token.lastIndex).end;
  }
  return source.length;
}

const isInComment = (line: string): boolean => /^\s*(?:\/?\*|\/\/)/.test(line);

function templatesOf(source: string): readonly Template[] {
  return [...source.matchAll(/(?<![\w`./\\])sh`/g)].flatMap(({ index }) => {
    const lines = source.slice(0, index).split('\n');
    return isInComment(lines.at(-1) ?? '') ? [] : [{ line: lines.length, text: readTemplate(source, index + 3).text }];
  });
}

/** Removes what changes when a script is quoted for another shell or for systemd. */
const withoutQuoting = (text: string): string => text.replaceAll(/['\\]/g, '').replaceAll(/\$+/g, '$');

/** Paths and numbers are left out, because only one of the scripts that differ in them is saved. */
const fixedTextsOf = (text: string): readonly string[] =>
  withoutQuoting(text.replaceAll(/^[ \t]*#.*/gm, ''))
    .split(/[\w.:-]*[/\d][\w./:-]*|\n/)
    .map((part) => part.trim());

/** Returns `FILE:LINE` of each `sh` template and `.sh` file of which some text is in none of the scripts. */
export function findUnsent(sources: ReadonlyMap<string, string>, scripts: readonly string[]): readonly string[] {
  const sent = withoutQuoting([...new Set(scripts.flatMap((script) => script.split('\n')))].join('\n'));
  return [...sources].flatMap(([file, source]) =>
    (file.endsWith('.sh') ? [{ line: 1, text: source }] : templatesOf(source))
      .filter(({ text }) => !fixedTextsOf(text).every((part) => sent.includes(part)))
      .map(({ line }) => `${file}:${line}`),
  );
}
