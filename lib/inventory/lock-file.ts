// The stored form of the pins. See docs/operations/lock-file.md.

import { existsSync } from 'node:fs';
import { join, parse } from 'node:path';
import { LineCounter, stringify } from 'yaml';
import { z } from 'zod';
import { badInput, type KonvergeError } from '../core/errors.ts';
import { readInputFile } from '../core/input-file.ts';
import { getAtPath } from '../core/objects.ts';
import { noPins, type PinKind, type Pins, pinKinds } from '../core/pins.ts';
import { checkFormatVersion, formatVersions } from '../core/stored-format.ts';
import { decodeText } from '../core/text.ts';
import { parseYamlDocument, yamlToValue } from '../core/yaml.ts';
import { findYamlCharacter } from '../core/yaml-characters.ts';
import { isSha256 } from '../schema/fields.ts';

export interface LockEntry {
  readonly kind: PinKind;
  readonly name: string;
  readonly sha256: string;
}

/** Returns the lock file of an inventory. Inventories that share a directory must not drop each other's entries. */
export function lockPathOf(inventoryFile: string): string {
  const { dir, name } = parse(inventoryFile);
  return join(dir, name === 'hosts' ? 'konverge.lock' : `${name}.konverge.lock`);
}

/** Returns undefined if there is no lock file. @throws BadInput if it is invalid or in a newer format */
export function readLockFile(path: string): readonly LockEntry[] | undefined {
  if (!existsSync(path)) return undefined;
  const bytes = readInputFile(path);
  if (Buffer.isBuffer(bytes)) return parseLockFile(bytes, path);
  throw badInput(`${path} ${bytes.problem}`, { fix: 'make it a readable file' });
}

const restoreFix =
  'restore the file from version control, or delete it and run `npx konverge lock` to pin everything again';

const invalid = (path: string, line: number | undefined, problem: string, fix = restoreFix): KonvergeError =>
  badInput(`${path}${line === undefined ? '' : `:${line}`}: the lock file ${problem}`, { fix });

/** Unknown sections are ignored, because a later release may add some within the same format version. */
function lockSchema() {
  const checksum = z.string('is not a sha256').refine(isSha256, 'is not a sha256 (64 lower-case hex digits)');
  // A section whose entries were all deleted has an empty value.
  const section = z.preprocess((value) => value || {}, z.record(z.string(), checksum, 'is not a map'));
  return z.object({
    konvergeLock: z.literal(String(formatVersions.lock), 'must be the format version'),
    charts: section,
    files: section,
    kustomizations: section,
    releases: section,
  });
}

/** @throws BadInput that names the line or the entry */
export function parseLockFile(bytes: Buffer, path: string): readonly LockEntry[] {
  const data = parseYaml(bytes, path);
  const version = getAtPath(data, ['konvergeLock']);
  if (version === undefined) throw invalid(path, undefined, 'is empty, or has no konvergeLock field');
  const newer = checkFormatVersion('lock', path, JSON.stringify({ konvergeLock: Number(version) }));
  if (newer !== undefined) throw badInput(newer.message, { fix: newer.fix });
  const parsed = lockSchema().safeParse(data);
  if (!parsed.success) {
    const problems = parsed.error.issues.map((issue) => `${issue.path.join(' ')} ${issue.message}`);
    throw invalid(path, undefined, `is invalid: ${problems.join('; ')}`);
  }
  return pinKinds.flatMap((kind) =>
    Object.entries(parsed.data[kind]).map(([name, sha256]) => ({ kind, name, sha256 })),
  );
}

function parseYaml(bytes: Buffer, path: string): unknown {
  const decoded = decodeText(bytes);
  if (decoded.text === undefined) throw invalid(path, decoded.line, decoded.problem, decoded.fix);
  const character = findYamlCharacter(decoded.text);
  if (character !== undefined) throw invalid(path, character.line, character.message);
  const lineCounter = new LineCounter();
  // With the failsafe schema, a checksum that consists of digits stays a string.
  const document = parseYamlDocument(decoded.text, { schema: 'failsafe', lineCounter });
  const [error] = document.errors;
  if (error === undefined) return yamlToValue(document);
  const { line } = lineCounter.linePos(error.pos[0]);
  if (error.code !== 'DUPLICATE_KEY') throw invalid(path, line, `is not valid YAML: ${error.message}`);
  throw invalid(path, line, 'has this key twice', 'keep one of the two, and run `npx konverge lock`');
}

const header = '# Written by `npx konverge lock`. Commit this file, and do not edit it.\n';

/** The text depends only on the set of entries. Each has its own line, so that branches merge. */
export function formatLockFile(entries: readonly LockEntry[]): string {
  const sorted = entries.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const sections = pinKinds
    .map((kind) => [kind, sorted.filter((entry) => entry.kind === kind)] as const)
    .filter(([, members]) => members.length > 0)
    .map(([kind, members]) => [kind, new Map(members.map(({ name, sha256 }) => [name, sha256]))] as const);
  return header + stringify({ konvergeLock: formatVersions.lock, ...Object.fromEntries(sections) }, { lineWidth: 0 });
}

/** `command` is the one that writes these entries. */
export const createPins = (entries: readonly LockEntry[] = [], command = noPins.command): Pins => ({
  command,
  find: ({ kind, name, sha256 }) =>
    sha256 ?? entries.find((entry) => entry.kind === kind && entry.name === name)?.sha256,
  list: (kind) => entries.filter((entry) => entry.kind === kind).map(({ name, sha256 }) => [name, sha256]),
});
