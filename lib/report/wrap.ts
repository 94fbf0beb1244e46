import { stripVTControlCharacters } from 'node:util';
import { displayWidth } from './width.ts';

/** A command is left as it is, so that it can be copied. */
const commandField = /^ {2}command: /;
/** The indentation of a line, with the label of a failure's field or the sign of a change. */
const indentation = /^(?: {2}(?:output|from|fix): +| +(?:\u00B1 )?)/;
/** A word with the spaces before it. The hosts of `--limit` stay on its line. */
const word = / *(?:--limit '\S+|[^ ]+)/g;

/** Breaks the lines of painted text at spaces, and indents what follows. The terminal breaks a word that is too long. */
export const wrapText = (text: string, columns: number): string =>
  text
    .split('\n')
    .flatMap((line) => wrapLine(line, columns))
    .join('\n');

function wrapLine(line: string, columns: number): readonly string[] {
  const plain = stripVTControlCharacters(line);
  if (displayWidth(plain) <= columns || commandField.test(plain)) return [line];
  const indent = indentation.exec(plain)?.[0].length ?? 2;
  const lines: string[] = [];
  let [current, width] = ['', 0];
  for (const [part] of line.matchAll(word)) {
    const isFull = width > indent && width + measure(part) > columns;
    if (isFull) lines.push(current);
    current = isFull ? ' '.repeat(indent) + part.trimStart() : current + part;
    width = isFull ? measure(current) : width + measure(part);
  }
  return [...lines, current];
}

const measure = (text: string): number => displayWidth(stripVTControlCharacters(text));
