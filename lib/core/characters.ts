// Finds characters that word processors and web pages substitute, and that look like others or like nothing.

import type { Diagnostic } from './errors.ts';

/** Control and format characters, and every space but the ASCII ones. */
const invisible = /(?![ \t\n])[\p{Cc}\p{Cf}\p{Z}]/u;
const invisibleAtEdge = new RegExp(`(?:^-?|[:=])${invisible.source}|${invisible.source}(?:$|[:=#])`, 'u');
const [quotes, dashes, fullWidth] = ['‘’‚“”„', '–—−', '\uFF01-\uFF5E'];
const lookAlikeSyntax = new RegExp(`[${quotes}${dashes}${fullWidth}]`);
/** A quoted phrase, ASCII text whose first word has punctuation of another kind, or a word in full-width forms. */
const replacedSyntax = new RegExp(`^[${quotes}][^]*[‘’“”]$|^[!-~]*[${dashes}：，＝“”][ -~]*$|^[!-~${fullWidth}]+$`);

const names: readonly (readonly [RegExp, string])[] = [
  [/[\u00A0\u202F]/, 'a no-break space'],
  [/\p{Zs}/u, 'a special space'],
  [new RegExp(`[${quotes}]`), 'a typographic quote'],
  [new RegExp(`[${dashes}]`), 'a typographic dash'],
  [new RegExp(`[${fullWidth}]`), 'a full-width character'],
];

function describe(character: string): Diagnostic {
  if (character === '\uFFFD') return { message: 'contains bytes that are not UTF-8', fix: 'save the file as UTF-8' };
  const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0');
  const name = names.find(([pattern]) => pattern.test(character))?.[1] ?? 'an invisible character';
  const toKeep = invisible.test(character) ? `write it as "\\u${code}"` : 'put the whole value in straight quotes';
  return { message: `contains ${name} (U+${code})`, fix: `retype it in ASCII; to keep it in a value, ${toKeep}` };
}

/**
 * Checks one key or value as it is written. Prose may contain any character, so an invisible one counts only at an edge
 * or inside an ASCII word, and typographic punctuation only where it replaces the syntax of an unquoted value.
 */
export function findConfusingCharacter(text: string, style: 'plain' | 'quoted' | 'block'): Diagnostic | undefined {
  if (/^[\n -~]*$/.test(text)) return undefined;
  if (text.includes('\uFFFD')) return describe('\uFFFD');
  if (style === 'block') return undefined;
  const [hidden] = invisible.exec(text) ?? [];
  if (hidden !== undefined && (invisibleAtEdge.test(text) || /^[!-~]*$/.test(text.split(invisible).join(''))))
    return describe(hidden);
  const [syntax] = lookAlikeSyntax.exec(text) ?? [];
  return style === 'plain' && replacedSyntax.test(text) && syntax !== undefined ? describe(syntax) : undefined;
}

/** Names the character that probably caused a syntax error in this line. */
export function explainSyntaxError(line: string): Diagnostic | undefined {
  const [code = ''] = line.split(/(?:^|[ \t])#/, 1);
  const [character] = invisible.exec(code) ?? lookAlikeSyntax.exec(code) ?? [];
  return character === undefined ? undefined : describe(character);
}
