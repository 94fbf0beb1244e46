const esc = '\u001b';
const bell = '\u0007';

/**
 * Matches ECMA-48 control sequences (colours, cursor movement), control strings that end on the same line (titles,
 * links) and short escape sequences. A truncated sequence also matches, but the text after it does not.
 */
const escapeSequences = new RegExp(
  [
    `(?:${esc}\\[|\u009b)[0-?]*[ -/]*[@-~]?`,
    `(?:${esc}[\\]PX^_]|[\u0090\u0098\u009d-\u009f])[^\n${bell}${esc}\u0090-\u009f]*(?:${bell}|${esc}\\\\|\u009c)`,
    `${esc}[ -/]*[0-~]?`,
  ].join('|'),
  'g',
);
// Control characters (UAX #44, category Cc) except tab and newline, and bidirectional controls (UAX #9).
const unprintable = /(?![\t\n])[\p{Cc}\p{Bidi_Control}]/gu;
const invisible = /(?![\t\n])[\p{Cc}\p{Cf}]/u;
// Fast path: almost all text is plain ASCII.
const hasInvisible = (text: string): boolean => /[^\t\n -~]/.test(text) && invisible.test(text);

/** Removes terminal escape sequences, control characters and bidirectional controls. */
export function stripControlCodes(text: string): string {
  return hasInvisible(text) ? text.replaceAll(escapeSequences, '').replaceAll(unprintable, '') : text;
}

/** Returns the text without control codes and zero-width characters, or undefined if it contains none. */
export function visibleText(text: string): string | undefined {
  return hasInvisible(text) ? stripControlCodes(text).replaceAll(/\p{Cf}/gu, '') : undefined;
}

/**
 * Escapes what a CI runner would obey: `::NAME` at the start of a line (GitHub), and anywhere `##[` (GitHub, Azure),
 * `##vso[` (Azure) and `##teamcity[`. It uses JSON's escapes, so a JSON text keeps its values.
 */
export const escapeCiCommands = (text: string): string =>
  text
    .replaceAll(/(##(?:vso|teamcity)?)\[/gi, '$1\\u005b')
    .replaceAll(/^([\t\p{Zs}]*:):(?=[a-z][\w-]*(?: |::))/gimu, '$1\\u003a');

/** Escapes as `\uXXXX` the characters that JSON allows literally but that terminals interpret. */
export function printableJson(json: string): string {
  if (Buffer.byteLength(json) === json.length && !json.includes('\u007f')) return json;
  return json.replaceAll(/[\u007f-\u009f\u2028\u2029]|\p{Bidi_Control}/gu, (char) => {
    return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}
