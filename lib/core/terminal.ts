const esc = '\u001b';
const bell = '\u0007';

/**
 * ECMA-48: control sequences (colours, moves of the cursor), control strings up to their end on the same line (titles, links),
 * and the shorter escape sequences. One that is cut off goes too, but not what is written behind it.
 */
const codes = new RegExp(
  [
    `(?:${esc}\\[|\u009b)[0-?]*[ -/]*[@-~]?`,
    `(?:${esc}[\\]PX^_]|[\u0090\u0098\u009d-\u009f])[^\n${bell}${esc}\u0090-\u009f]*(?:${bell}|${esc}\\\\|\u009c)`,
    `${esc}[ -/]*[0-~]?`,
  ].join('|'),
  'g',
);
// Control characters (UAX #44, category Cc) but tab and newline, and those that turn the writing direction (UAX #9).
const unprintable = /(?![\t\n])[\p{Cc}\p{Bidi_Control}]/gu;
const unseen = /(?![\t\n])[\p{Cc}\p{Cf}]/u;
// Nearly all text is plain ASCII, and that is told much sooner.
const hasUnseen = (text: string): boolean => /[^\t\n -~]/.test(text) && unseen.test(text);

/** The text without anything that moves the cursor, colours, hides, rings or turns the writing direction. */
export function stripControlCodes(text: string): string {
  return hasUnseen(text) ? text.replaceAll(codes, '').replaceAll(unprintable, '') : text;
}

/** The letters alone that a reader sees, without joiners and other signs of no width either; undefined when it is the same. */
export function visibleText(text: string): string | undefined {
  return hasUnseen(text) ? stripControlCodes(text).replaceAll(/\p{Cf}/gu, '') : undefined;
}

/** JSON that shows nothing but what it says: signs that JSON allows as they are, and terminals act upon, as `\uXXXX`. */
export function printableJson(json: string): string {
  if (Buffer.byteLength(json) === json.length && !json.includes('\u007f')) return json;
  return json.replaceAll(/[\u007f-\u009f\u2028\u2029]|\p{Bidi_Control}/gu, (sign) => {
    return `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}
