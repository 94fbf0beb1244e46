import { z } from 'zod';
import type { Diagnostic } from './errors.ts';
import { konvergeVersion } from './package-version.ts';

/** The format version that konverge writes, which is also the newest that it reads: docs/formats.md. */
export const formatVersions = { plan: 1, journal: 1, backup: 1, bundle: 1 } as const;

type Format = keyof typeof formatVersions;

/** The JSON fields that hold the version of the format and that of the konverge that wrote it. They never change. */
const versionFields = {
  plan: { format: 'konvergePlan', writer: 'konverge' },
  journal: { format: 'v', writer: 'version' },
  backup: { format: 'schema', writer: 'konverge' },
  bundle: { format: 'schema', writer: 'konverge' },
} as const;

/** The file in a bundle that holds its versions. Bundles of konverge 0.1.0 have none. */
export const bundleMetadataName = 'konverge-bundle.json';

/**
 * Why this konverge cannot read `subject`, whose metadata is `json`; undefined = its format is not newer than ours.
 * Call it before any other validation: the rest of a newer format may look like anything.
 */
export function checkFormatVersion(format: Format, subject: string, json: string): Diagnostic | undefined {
  const stored = objectIn(json);
  const found = stored[versionFields[format].format];
  if (typeof found !== 'number' || found <= formatVersions[format]) return undefined;
  const writer = stored[versionFields[format].writer];
  const name = typeof writer === 'string' ? `konverge ${writer}` : 'a newer konverge';
  return {
    message: `${subject} was written by ${name} in ${format} format ${found}; konverge ${konvergeVersion} reads formats up to ${formatVersions[format]}`,
    fix: typeof writer === 'string' ? `update konverge to ${writer} or later` : 'update konverge',
  };
}

/** Malformed text has no version: the reader of each format reports it in its own terms. */
function objectIn(json: string): Readonly<Record<string, unknown>> {
  try {
    return z.record(z.string(), z.unknown()).parse(JSON.parse(json));
  } catch {
    return {};
  }
}

/** "… was made by konverge A, and this is konverge B"; undefined = `writer` is this version. */
export function describeVersionChange(subject: string, writer: string | undefined): string | undefined {
  if (writer === konvergeVersion) return undefined;
  // 0.1.0 is the only release that did not always record its version.
  return `${subject} was made by konverge ${writer ?? '0.1.0'}, and this is konverge ${konvergeVersion}`;
}
