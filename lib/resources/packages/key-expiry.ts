import type { KeyPart, PublicKey } from './openpgp.ts';

// When a repository key is renewed, and by what. Hosts and bundles follow the same rules. Times are seconds since the epoch.

/** A key is fetched again from 30 days before it expires. */
export const renewalPeriod = 30 * 24 * 60 * 60;

type Keys = readonly PublicKey[];

const signingParts = (key: PublicKey): readonly KeyPart[] =>
  [key, ...key.subkeys]
    .filter(({ canSign }) => canSign)
    .map((part) => ({ ...part, expires: Math.min(part.expires, key.expires) }));

/** When the last of these keys can no longer sign; Infinity when there are none. */
export function latestExpiry(keys: Keys): number {
  const times = keys.flatMap(signingParts).map(({ expires }) => expires);
  return times.length === 0 ? Infinity : Math.max(...times);
}

export const isRenewalDue = (keys: Keys, now: number): boolean =>
  keys.flatMap(signingParts).some(({ expires }) => expires < now + renewalPeriod);

/** Fingerprints in `offered` that `trusted` does not have. */
export const unknownFingerprints = (trusted: Keys, offered: Keys): readonly string[] =>
  listFingerprints(offered).filter((each) => !listFingerprints(trusted).includes(each));

export const listFingerprints = (keys: Keys): readonly string[] => keys.map(({ fingerprint }) => fingerprint);

/** `offered` has only trusted fingerprints, and a signing key or subkey in it is valid for longer than in `trusted`. */
export function isExtension(trusted: Keys, offered: Keys, now: number): boolean {
  if (unknownFingerprints(trusted, offered).length > 0 || latestExpiry(offered) < latestExpiry(trusted)) return false;
  const before = new Map(trusted.flatMap(signingParts).map((part) => [part.fingerprint, part.expires]));
  return offered.flatMap(signingParts).some((part) => part.expires > Math.max(now, before.get(part.fingerprint) ?? 0));
}

/** `expired on 2024-11-02`, `expires on 2026-12-29` or `never expires` */
export function describeExpiry(keys: Keys, now: number): string {
  const expires = latestExpiry(keys);
  if (expires === Infinity) return 'never expires';
  return `${expires <= now ? 'expired' : 'expires'} on ${new Date(expires * 1000).toISOString().slice(0, 10)}`;
}

export const expiredKeyFix =
  "set the key's URL to a copy that the publisher has extended. For Kubernetes that is the var kubernetesKeyUrl: all minor versions share one key, so use deb/Release.key of the newest one. With a bundle, make the bundle again";
