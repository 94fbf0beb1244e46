import { z } from 'zod';
import type { Diagnostic } from './errors.ts';
import { konvergeVersion } from './package-version.ts';

/** The version of each format that konverge writes, which is also the newest that it reads. See docs/reference/formats.md. */
export const formatVersions = { plan: 1, journal: 1, backup: 1, bundle: 1, addon: 1, lock: 1, record: 1 } as const;

type Format = keyof typeof formatVersions;

/** The JSON fields that hold the format version and the version of the writing konverge. These names never change. */
const versionFields = {
  plan: { format: 'konvergePlan', writer: 'konverge' },
  journal: { format: 'v', writer: 'version' },
  backup: { format: 'schema', writer: 'konverge' },
  bundle: { format: 'schema', writer: 'konverge' },
  addon: { format: 'schema', writer: 'konverge' },
  lock: { format: 'konvergeLock', writer: 'konverge' },
  record: { format: 'version', writer: 'konverge' },
} as const;

/** The file in a bundle that holds its versions. Bundles of konverge 0.1.0 have none. */
export const bundleMetadataName = 'konverge-bundle.json';

/**
 * Returns a problem if the metadata `json` of `subject` has a newer format than this version can read. Call it before
 * any other validation, because a newer format may have any structure.
 */
export function checkFormatVersion(format: Format, subject: string, json: string): Diagnostic | undefined {
  const stored = parseObject(json);
  const storedVersion = stored[versionFields[format].format];
  if (typeof storedVersion !== 'number' || storedVersion <= formatVersions[format]) return undefined;
  const writer = stored[versionFields[format].writer];
  const name = typeof writer === 'string' ? `konverge ${writer}` : 'a newer konverge';
  return {
    message: `${subject} was written by ${name} in ${format} format ${storedVersion}; konverge ${konvergeVersion} reads formats up to ${formatVersions[format]}`,
    fix: typeof writer === 'string' ? `update konverge to ${writer} or later` : 'update konverge',
  };
}

/** Treats malformed text as having no version, so that the reader of each format reports its own error. */
function parseObject(json: string): Readonly<Record<string, unknown>> {
  try {
    return z.record(z.string(), z.unknown()).parse(JSON.parse(json));
  } catch {
    return {};
  }
}

/** Returns "… was made by konverge A, and this is konverge B", or undefined if `writer` is this version. */
export function describeVersionChange(subject: string, writer: string | undefined): string | undefined {
  if (writer === konvergeVersion) return undefined;
  // 0.1.0 is the only release that did not always record its version.
  return `${subject} was made by konverge ${writer ?? '0.1.0'}, and this is konverge ${konvergeVersion}`;
}
