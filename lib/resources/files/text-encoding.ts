// Edits work on bytes, which suits every encoding that extends ASCII. UTF-16 is converted for the edit, and back.

import { isUtf8 } from 'node:buffer';

type Encoding = 'ascii-based' | 'utf16le' | 'utf16be' | 'utf32';

/** `text` is a byte string. `problem` continues a sentence that starts with the file's path. */
interface HostText {
  readonly text?: string;
  readonly problem?: string;
}

/** Uses the byte order mark, or else the zero bytes of ASCII characters at the start or the end. */
function detectEncoding(bytes: Buffer): Encoding {
  const hasZero = bytes.includes(0);
  // Both byte order marks of UTF-16 start with 0xFE or 0xFF.
  if (!hasZero && (bytes[0] ?? 0) < 0xfe) return 'ascii-based';
  const head = bytes.toString('hex', 0, 8);
  if (/^(fffe0000|0000feff|(000000(?!00)..){2}|((?!00)..000000){2})/.test(head)) return 'utf32';
  if (/^(fffe|feff)/.test(head) && (hasZero || bytes.length % 2 === 0))
    return head.startsWith('fffe') ? 'utf16le' : 'utf16be';
  if (!hasZero) return 'ascii-based';
  const startsInAscii = /^[\t -~]{4,}\r?\n[^\0]/.test(bytes.toString('latin1', 0, 256));
  const tail = bytes.length % 2 === 1 || startsInAscii ? '' : bytes.subarray(-4).toString('hex');
  const lastUnit = isUtf8(bytes) ? '' : tail.slice(-4);
  const ends = [head, tail];
  if (ends.some((units) => /^((?!00)..00){2}/.test(units)) || lastUnit === '0a00') return 'utf16le';
  return ends.some((units) => /^(00(?!00)..){2}/.test(units)) || lastUnit === '000a' ? 'utf16be' : 'ascii-based';
}

const swapFor = (encoding: Encoding, bytes: Buffer): Buffer =>
  encoding === 'utf16be' ? Buffer.from(bytes).swap16() : bytes;

/** Returns the content as a byte string, in UTF-8 if the file is in UTF-16. */
export function readText(bytes: Buffer): HostText {
  const encoding = detectEncoding(bytes);
  if (encoding === 'ascii-based') return { text: bytes.toString('latin1') };
  if (encoding === 'utf32') return { problem: 'is encoded in UTF-32' };
  const damaged = { problem: 'is UTF-16 that is damaged or continues in another encoding' };
  // A shell that appends a line in UTF-8 leaves a newline that is not half of a UTF-16 character.
  if (bytes.length % 2 === 1 || /[ -~\r]{3}\n$/.test(bytes.subarray(-4).toString('latin1'))) return damaged;
  const text = swapFor(encoding, bytes).toString('utf16le');
  return /\p{Surrogate}/u.test(text) ? damaged : { text: Buffer.from(text).toString('latin1') };
}

/** Applies `edit` to the text that `readText` returns, and encodes the result as before. Both are byte strings. */
export function editInEncoding(before: string, edit: (text: string) => string): string {
  const bytes = Buffer.from(before, 'latin1');
  const encoding = detectEncoding(bytes);
  if (encoding === 'ascii-based') return edit(before);
  const { text } = readText(bytes);
  if (text === undefined) return before;
  const edited = Buffer.from(edit(text), 'latin1').toString();
  return swapFor(encoding, Buffer.from(edited, 'utf16le')).toString('latin1');
}

/**
 * Whether an edit removes lines that follow a lone CR. In a file that has LF, such a CR is usually part of a line, so
 * it counts only before a setting, section or comment.
 */
export function losesLinesAfterCr(text: string, edit: (text: string) => string): boolean {
  const start = text.includes('\n') ? /\r(?=[[#;]|[^\r\n=]*=)/g : /\r(?=[^\r\n])/g;
  const count = (version: string): number => version.match(start)?.length ?? 0;
  return count(text) > 0 && count(edit(text)) < count(text);
}
