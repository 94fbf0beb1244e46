import { resolve } from 'node:path';
import { readInputFile } from '../core/input-file.ts';
import { type DecodedText, decodeText } from '../core/text.ts';
import { isAgeFile } from '../secrets/age.ts';
import type { LocatedProblem } from './problems.ts';
import type { LeafTree, Origin, VarPath } from './tree.ts';

interface TagContext {
  /** The directory in which a relative path starts. */
  readonly folder: string;
  readonly origin: Origin;
  readonly path: VarPath;
  readonly problems: LocatedProblem[];
}

/** Resolves `!file PATH` to the text of that file. A file that cannot be used is appended to `problems`. */
export function resolveFileTag(file: string, { folder, origin, path, problems }: TagContext): LeafTree {
  const result = readText(resolve(folder, file));
  if (result.text === undefined) problems.push({ origin, path, message: `${file} ${result.problem}`, fix: result.fix });
  // Schema validation skips an undefined leaf, so the problem is reported only once.
  return { kind: 'leaf', origin, value: result.text, file };
}

function readText(path: string): DecodedText {
  const bytes = readInputFile(path);
  if (!Buffer.isBuffer(bytes)) return bytes;
  // `secrets rekey` would not find such a file, so a revoked identity could still read it.
  if (isAgeFile(bytes)) {
    const fix = 'encrypt the text into the var instead: npx konverge secrets encrypt --in VARS_FILE --key VAR <FILE';
    return { problem: 'is encrypted, which !file does not support', fix };
  }
  return decodeText(bytes, /\.(?:ya?ml|json|toml|conf|pem|crt|key|pub)$/i.test(path) ? 'data' : 'any');
}
