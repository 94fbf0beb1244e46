import { expect, it } from 'vitest';
import { pages, textOf } from './markdown.ts';

// A reader pastes commands into an interactive bash or zsh, which treat some characters differently from a script.

/** Returns the lines of a page that a reader would paste: all of a shell block, and those after a prompt. */
function shellLinesIn(text: string): readonly string[] {
  return [...text.matchAll(/^ *```(\w*)\n([\s\S]*?)^ *```$/gm)].flatMap(([, language = '', block = '']) => {
    const lines = block.split('\n').map((line) => line.trim());
    const startsCommand = lines.some((line) => /^(npx|npm|node|kubectl|git|docs\/\S+) /.test(line));
    if (language === 'sh' || (language === '' && startsCommand)) return lines;
    return lines.flatMap((line) => (language === 'console' && line.startsWith('$ ') ? [line.slice(2)] : []));
  });
}

/** Returns why the line would not run as written, if there is a reason. */
function findProblem(line: string): string | undefined {
  const withDoubleQuotes = line.replaceAll(/("[^"]*")|'[^']*'|\\./g, (_, doubleQuoted = 'x') => doubleQuoted);
  const unquoted = withDoubleQuotes.replaceAll(/"[^"]*"/g, 'x');
  if (/(^|\s)#/.test(unquoted)) return 'zsh passes a comment on as arguments';
  if (/![^\s=]/.test(withDoubleQuotes)) return 'both shells expand ! from the history';
  // This pattern is meant to match a file.
  if (/[*[]|(?<!\$)\?/.test(unquoted.replace('konverge-*.tgz', ''))) return 'zsh refuses a pattern without a match';
  if (/\s=\w/.test(unquoted)) return 'zsh expands =NAME to the path of a program';
  if (/<[\w-]+>/.test(unquoted)) return 'a placeholder in angle brackets is a redirection';
  return undefined;
}

const lines = pages()
  .filter((page) => /^(README\.md|CHANGELOG\.md|docs\/|roles\/|starter\/)/.test(page))
  .flatMap((page) => shellLinesIn(textOf(page)).map((line) => ({ page, line, problem: findProblem(line) })));

it('the commands of the README and the manual can be pasted into bash and zsh', () => {
  expect(lines.map(({ line }) => line)).toContain('npx tsx playbooks/site.ts');
  expect(lines.filter(({ problem }) => problem !== undefined)).toEqual([]);
});

it.each(['ls  # why', '# why', 'x -l web:!a', 'x "a!b"', 'x -l web[0]', 'x -l cp*', 'curl a?b', 'x =a', 'x <name>'])(
  'finds the problem in: %s',
  (line) => expect(findProblem(line)).toBeDefined(),
);

it.each([`x -l 'web:!a[0] # b'`, 'x "a # b" c#d', 'echo $?', 'x -e a=b'])('accepts: %s', (line) =>
  expect(findProblem(line)).toBeUndefined(),
);
