// Decodes the files that users write, as editors and shells save them.

import { isUtf8 } from 'node:buffer';
import { badInput } from './errors.ts';

/** Why a file cannot be read as text. `problem` continues a sentence that starts with the file's name. */
export interface TextProblem {
  readonly text?: undefined;
  readonly problem: string;
  readonly fix: string;
  readonly line?: number;
}

export type DecodedText = { readonly text: string } | TextProblem;

/** What a file is expected to hold. Unlike data, any text may be HTML or Markdown, or contain a carriage return. */
type Content = 'data' | 'any';

const saveAsUtf8 = 'save it as plain text in UTF-8';
const notUtf8: TextProblem = { problem: 'is not valid UTF-8', fix: saveAsUtf8 };

/**
 * Decodes UTF-8 or UTF-16 and normalizes the result. Bytes that are not UTF-8 become U+FFFD, because they are harmless in
 * a comment; `findConfusingCharacter` reports them in a key or value.
 */
export function decodeText(bytes: Buffer, content: Content = 'data'): DecodedText {
  const encoding = detectEncoding(bytes);
  if (encoding === 'utf8') return normalizeText(bytes.toString('utf8'), content);
  if (encoding === 'utf32') return { problem: 'is encoded in UTF-32', fix: saveAsUtf8 };
  // A shell that appends a line in UTF-8 leaves a newline that is not half of a UTF-16 character.
  const endsInUtf8 = /[ -~\r]{3}\n$/.test(bytes.subarray(-4).toString('latin1'));
  if (bytes.length % 2 === 1 || endsInUtf8)
    return { problem: 'is UTF-16 that is truncated or continues in another encoding', fix: saveAsUtf8 };
  return normalizeText((encoding === 'utf16be' ? Buffer.from(bytes).swap16() : bytes).toString('utf16le'), content);
}

/** Decodes text that reaches a host as a whole, so that even a comment must be in a known encoding. */
export function decodeWholeText(bytes: Buffer, content: Content = 'any'): DecodedText {
  const decoded = decodeText(bytes, content);
  const index = decoded.text?.indexOf('\uFFFD') ?? -1;
  if (decoded.text === undefined || index < 0 || isUtf8(bytes)) return decoded;
  return { ...notUtf8, line: lineAt(decoded.text, index) };
}

/**
 * Decodes a template, which may hold any text. What `decodeWholeText` refuses in a file that is meant as UTF-8, such as
 * Latin-1 in a comment or a line that looks like a merge conflict, is passed to `report` instead.
 */
export function decodeLeniently(bytes: Buffer, report: (problem: TextProblem) => void): DecodedText {
  const decoded = decodeWholeText(bytes);
  if (decoded.text !== undefined || detectEncoding(bytes) !== 'utf8') return decoded;
  const text = new TextDecoder().decode(bytes).replaceAll('\r\n', '\n');
  if (lfsPointer.test(text)) return decoded;
  report(decoded);
  return { text };
}

/** Decodes text that is about to be stored again. UTF-8 stays as it is, and UTF-16 is converted. */
export function decodeForRewrite(bytes: Buffer): DecodedText {
  if (bytes.includes(0)) return decodeText(bytes);
  return isUtf8(bytes) ? { text: bytes.toString('utf8') } : notUtf8;
}

/** @throws BadInput that names the file, the line and the cause */
export function requireText(file: string, decoded: DecodedText): string {
  if (decoded.text !== undefined) return decoded.text;
  throw badInput(formatTextProblem(file, decoded), { fix: decoded.fix });
}

export const formatTextProblem = (file: string, { line, problem }: TextProblem): string =>
  `${file}${line === undefined ? '' : `:${line}`} ${problem}`;

export const lineAt = (text: string, offset: number): number => text.slice(0, offset).split('\n').length;

/** Uses the byte order mark, or else the zero bytes of a first ASCII character (YAML 1.2 §5.2). */
function detectEncoding(bytes: Buffer): 'utf8' | 'utf16le' | 'utf16be' | 'utf32' {
  const head = bytes.toString('hex', 0, 4);
  if (/^(?:fffe0000|0000feff|000000(?!00)..|(?!00)..000000)/.test(head)) return 'utf32';
  if (/^(?:fffe|(?!00)..00..00)/.test(head)) return 'utf16le';
  return /^(?:feff|00(?!00)..00)/.test(head) ? 'utf16be' : 'utf8';
}

type ContentCheck = readonly [pattern: RegExp, problem: string, fix: string];

const lfsPointer = /^version https:\/\/git-lfs\./;

/** Content that is not the file that the user meant to save. No YAML or INI line starts like these. */
const foreignContent: readonly ContentCheck[] = [
  [/^\{\\rtf\d/, 'is a rich text (RTF) document', saveAsUtf8],
  [lfsPointer, 'is a Git LFS pointer', 'run git lfs pull'],
  [/^<{7} /m, 'has an unresolved merge conflict', 'resolve it, and remove the lines <<<<<<<, ======= and >>>>>>>'],
];

const markup: readonly ContentCheck[] = [
  [/^\s{0,100}<(?:!doctype html|html)\b/i, 'is a web page', 'download the raw file instead'],
  [/^```/m, 'contains a Markdown code fence', 'remove the lines that start with ```'],
];

/** Makes every line end with LF, and removes byte order marks, including those that concatenating files leaves. */
export function normalizeText(raw: string, content: Content = 'data'): DecodedText {
  if (raw.includes('\0')) return { problem: 'is binary, or all or part of it is UTF-16', fix: saveAsUtf8 };
  const lines = raw.replaceAll(detectLineEnd(raw, content), '\n').replaceAll(/(?<![^\n])\uFEFF+/g, '');
  // The Windows command `copy a+b` appends Ctrl-Z.
  const text = lines.endsWith('\u001A') ? lines.slice(0, -1) : lines;
  for (const [pattern, problem, fix] of content === 'data' ? [...foreignContent, ...markup] : foreignContent) {
    const index = text.search(pattern);
    if (index >= 0) return { problem, fix, line: lineAt(text, index) };
  }
  return { text };
}

function detectLineEnd(text: string, content: Content): RegExp {
  // A script may contain a carriage return on purpose, as in the pattern of a sed command.
  if (content === 'any' && text.includes('\n')) return /\r{1,2}\n/g;
  // NEL and LS end lines only in a file without other line ends. Elsewhere they are content (YAML 1.2 §5.4).
  return /[\r\n]/.test(text) ? /\r{1,2}\n|\r/g : /[\u0085\u2028]/g;
}
