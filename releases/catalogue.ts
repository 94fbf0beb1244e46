import { minorVersion } from '../lib/core/version.ts';
import { v1_29 } from './minors/v1-29.ts';
import { v1_30 } from './minors/v1-30.ts';
import { v1_31 } from './minors/v1-31.ts';
import { v1_32 } from './minors/v1-32.ts';
import { v1_33 } from './minors/v1-33.ts';
import { v1_34 } from './minors/v1-34.ts';
import { v1_35 } from './minors/v1-35.ts';
import { v1_36 } from './minors/v1-36.ts';
import type { Minor } from './types.ts';

/** Ordered from oldest to newest. To add a minor version, add its file and an entry here. */
const minors: Readonly<Record<string, Minor>> = {
  '1.29': v1_29,
  '1.30': v1_30,
  '1.31': v1_31,
  '1.32': v1_32,
  '1.33': v1_33,
  '1.34': v1_34,
  '1.35': v1_35,
  '1.36': v1_36,
};

/** Returns the catalogue entry for a Kubernetes version, or undefined if its minor version is unknown. */
export const knownMinor = (kubernetes: string): Minor | undefined => {
  const minor = minorVersion(kubernetes);
  return Object.hasOwn(minors, minor) ? minors[minor] : undefined;
};

export const knownMinors = (): readonly (readonly [string, Minor])[] => Object.entries(minors);
