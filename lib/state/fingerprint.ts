import { createHmac, randomBytes } from 'node:crypto';
import { isObject } from '../core/objects.ts';
import { konvergeVersion } from '../core/package-version.ts';
import { isSecret, reveal } from '../core/secret.ts';
import type { HostStep } from '../engine/prepare.ts';
import type { HostView } from '../inventory/types.ts';
import { omitUnknownVars } from '../inventory/unknown-vars.ts';

/** Creates the key for the fingerprints of one file. */
export const createSalt = (): string => randomBytes(16).toString('hex');

/** Hashes a value, including its secrets. HMAC-SHA-256 prevents looking up a short secret in a precomputed table. */
export function fingerprint(salt: string, value: unknown): string {
  return createHmac('sha256', salt)
    .update(JSON.stringify(canonicalize(value)) ?? 'undefined')
    .digest('hex');
}

/** Sorts keys and reveals secrets. A replacer would not work: JSON.stringify calls a secret's `toJSON` first. */
function canonicalize(value: unknown): unknown {
  if (isSecret(value)) return { secret: canonicalize(reveal(value)) };
  if (Array.isArray(value)) return value.map(canonicalize);
  if (!isObject(value)) return value;
  const entries = Object.entries(omitUnknownVars(value) ?? {}).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, item]) => [key, canonicalize(item)]));
}

/** The inputs that all roles of a run share. */
export interface SharedInputs {
  readonly inventory: readonly HostView[];
  /** From `fingerprintCode`. */
  readonly code: string;
  readonly readsHostVars?: boolean;
}

/**
 * Returns a function that fingerprints everything that determines a step's behaviour: its vars, the inventory (which
 * `/etc/hosts` and the etcd members derive from), the code and konverge's version.
 */
export function createStepFingerprinter(salt: string, inputs: SharedInputs): (step: HostStep) => string {
  const { inventory, code, readsHostVars = false } = inputs;
  const hosts = inventory.map(({ name, address, groups, state }) => ({ name, address, groups, state }));
  const shared = fingerprint(salt, {
    version: konvergeVersion,
    hosts,
    code,
    ...(readsHostVars && { vars: inventory.map(({ vars }) => vars) }),
  });
  return ({ prepared }) => fingerprint(salt, [shared, prepared.vars]);
}
