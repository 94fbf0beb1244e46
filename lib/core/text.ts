// Decodes the files that users write, as editors and shells save them.

import { isUtf8 } from 'node:buffer';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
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
const damagedUtf16: TextProblem = {
  problem: 'is UTF-16 that is truncated or continues in another encoding',
  fix: saveAsUtf8,
};
const hasZeroBytes: TextProblem = {
  problem: 'is binary or UTF-32, or all or part of it is UTF-16 without a byte order mark',
  fix: saveAsUtf8,
};

/** Decodes UTF-8, or UTF-16 with a byte order mark, and normalizes the result. */
export function decodeText(bytes: Buffer, content: Content = 'data'): DecodedText {
  const decoded = decodeExactly(bytes);
  return decoded.text === undefined ? decoded : normalizeText(decoded.text, content);
}

/** Decodes text that is about to be stored again. UTF-8 stays as it is, and UTF-16 is converted. */
export const decodeForRewrite = (bytes: Buffer): DecodedText =>
  bytes.includes(0) ? decodeText(bytes) : decodeExactly(bytes);

/** Keeps the byte order mark and the line ends, and replaces no character. */
function decodeExactly(bytes: Buffer): DecodedText {
  const encoding = getBOMEncoding(bytes) ?? 'utf-8';
  // A line that a shell has appended in UTF-8 can be valid UTF-16, but its newline is not half of a character.
  if (encoding !== 'utf-8' && /[ -~\r]{3}\n$/.test(bytes.subarray(-4).toString('latin1'))) return damagedUtf16;
  try {
    return { text: new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes) };
  } catch {
    return encoding === 'utf-8' ? describeInvalidUtf8(bytes) : damagedUtf16;
  }
}

function describeInvalidUtf8(bytes: Buffer): TextProblem {
  if (bytes.includes(0)) return hasZeroBytes;
  const lines = bytes.toString('latin1').split(/\r\n?|\n/);
  const index = lines.findIndex((line) => !isUtf8(Buffer.from(line, 'latin1')));
  return { problem: 'is not valid UTF-8', fix: saveAsUtf8, line: index + 1 };
}

/** @throws BadInput that names the file, the line and the cause */
export function requireText(file: string, decoded: DecodedText): string {
  if (decoded.text !== undefined) return decoded.text;
  const { line, problem, fix } = decoded;
  throw badInput(`${file}${line === undefined ? '' : `:${line}`} ${problem}`, { fix });
}

export const lineAt = (text: string, offset: number): number => text.slice(0, offset).split('\n').length;

type ContentCheck = readonly [pattern: RegExp, problem: string, fix: string];

/** Content that is not the file that the user meant to save. No YAML or INI line starts like these. */
const foreignContent: readonly ContentCheck[] = [
  [/^\{\\rtf\d/, 'is a rich text (RTF) document', saveAsUtf8],
  [/^version https:\/\/git-lfs\./, 'is a Git LFS pointer', 'run git lfs pull'],
  [/^<{7} /m, 'has an unresolved merge conflict', 'resolve it, and remove the lines <<<<<<<, ======= and >>>>>>>'],
];

const markup: readonly ContentCheck[] = [
  [/^\s{0,100}<(?:!doctype html|html)\b/i, 'is a web page', 'download the raw file instead'],
  [/^```/m, 'contains a Markdown code fence', 'remove the lines that start with ```'],
];

/** Makes every line end with LF, and removes byte order marks, including those that concatenating files leaves. */
export function normalizeText(raw: string, content: Content = 'data'): DecodedText {
  if (raw.includes('\0')) return hasZeroBytes;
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
