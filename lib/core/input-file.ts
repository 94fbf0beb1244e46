import { closeSync, openSync, readSync } from 'node:fs';
import { errorMessage } from './errors.ts';
import { registerOwnText } from './object-text.ts';
import { type DecodedText, decodeText, type TextProblem } from './text.ts';

/** An inventory of 5,000 hosts has about 1 MB. */
export const maxInputMebibytes = 16;
/** For a plan or a journal. A planned change has about 300 bytes. */
export const maxStateMebibytes = 256;
const chunkSize = 64 * 1024;

/** Reads and decodes a file that the user wrote. */
export function readTextFile(path: string, decode: (bytes: Buffer) => DecodedText = decodeText): DecodedText {
  const bytes = readInputFile(path);
  const decoded = Buffer.isBuffer(bytes) ? decode(bytes) : bytes;
  registerOwnText(decoded.text ?? '');
  return decoded;
}

/** Reads a file that the user wrote, which may be a pipe. Stops at the size limit. */
export function readInputFile(path: string, maxMebibytes: number = maxInputMebibytes): Buffer | TextProblem {
  try {
    const descriptor = openSync(path, 'r');
    try {
      return readLimited(descriptor, maxMebibytes);
    } finally {
      closeSync(descriptor);
    }
  } catch (error) {
    return { problem: `cannot be read: ${errorMessage(error)}`, fix: 'check the path and its permissions' };
  }
}

function readLimited(descriptor: number, maxMebibytes: number): Buffer | TextProblem {
  const chunks: Buffer[] = [];
  for (let size = 0; size <= maxMebibytes * 2 ** 20;) {
    const chunk = Buffer.allocUnsafe(chunkSize);
    const length = readSync(descriptor, chunk);
    if (length === 0) return Buffer.concat(chunks);
    chunks.push(Buffer.from(chunk.subarray(0, length)));
    size += length;
  }
  return {
    problem: `is larger than the limit of ${maxMebibytes} MiB`,
    fix: 'keep large content in files of its own, and copy them with a role',
  };
}
