// Decodes and parses a manifest, and names its file in errors.

import { asKonvergeError, badInput } from '../../lib/index.ts';
import { decodeText, memoize, readInputFile, requireText } from '../../lib/internal.ts';
import { manifestDocuments } from '../manifests/documents.ts';
import { type KubeObject, parseKubeObjects } from '../manifests/kube-object.ts';

const maxMebibytes = 64;

/** @throws BadInput that names the file */
export function readManifestFile(path: string): string {
  const bytes = readInputFile(path, maxMebibytes);
  return Buffer.isBuffer(bytes) ? decodeManifest(path, bytes) : requireText(path, bytes);
}

/** @throws BadInput that names the file */
export function decodeManifest(origin: string, bytes: Buffer): string {
  const decoded = decodeText(bytes);
  if (decoded.text !== undefined) return decoded.text;
  const line = decoded.line === undefined ? '' : `, at line ${decoded.line}`;
  throw badInput(`${origin}: the manifest ${decoded.problem}${line}`, { fix: decoded.fix });
}

const parseCached = memoize((text: string) => parseKubeObjects(text));

/** @throws BadInput that names the file */
export const parseManifest = (origin: string, text: string): readonly KubeObject[] =>
  withOrigin(origin, () => parseCached(text));

/** Like `parseManifest`, for documents that need not be objects of the API. */
export const parseManifestDocuments = (origin: string, text: string): readonly unknown[] =>
  withOrigin(origin, () => [...manifestDocuments(text)]);

function withOrigin<Result>(origin: string, parse: () => Result): Result {
  try {
    return parse();
  } catch (thrown) {
    const { message, details } = asKonvergeError(thrown);
    throw badInput(`${origin}: ${message}`, { fix: 'correct the manifest', ...details });
  }
}
