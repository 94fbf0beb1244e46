import type { KeyPart, PublicKey } from './openpgp.ts';

// The renewal rules for repository keys, shared by hosts and bundles. Times are seconds since the epoch.

/** A key is fetched again from 30 days before it expires. */
export const renewalPeriod = 30 * 24 * 60 * 60;

type Keys = readonly PublicKey[];

const signingParts = (key: PublicKey): readonly KeyPart[] =>
  [key, ...key.subkeys]
    .filter(({ canSign }) => canSign)
    .map((part) => ({ ...part, expires: Math.min(part.expires, key.expires) }));

/** Returns when the last signing key expires, or Infinity if there is none. */
export function latestExpiry(keys: Keys): number {
  const times = keys.flatMap(signingParts).map(({ expires }) => expires);
  return times.length === 0 ? Infinity : Math.max(...times);
}

export const isRenewalDue = (keys: Keys, now: number): boolean =>
  keys.flatMap(signingParts).some(({ expires }) => expires < now + renewalPeriod);

/** Takes the output of `rpm --version`. rpm before 4.18 accepts expired keys. */
export const enforcesExpiry = (rpmVersion: string): boolean => !/ 4\.(?:\d|1[0-7])\./.test(rpmVersion);

/** Returns the fingerprints in `offered` that are not in `trusted`. */
export const unknownFingerprints = (trusted: Keys, offered: Keys): readonly string[] =>
  listFingerprints(offered).filter((fingerprint) => !listFingerprints(trusted).includes(fingerprint));

export const listFingerprints = (keys: Keys): readonly string[] => keys.map(({ fingerprint }) => fingerprint);

/** Returns true if `offered` has only trusted fingerprints and extends the validity of a signing key or subkey. */
export function isExtension(trusted: Keys, offered: Keys, now: number): boolean {
  if (unknownFingerprints(trusted, offered).length > 0 || latestExpiry(offered) < latestExpiry(trusted)) return false;
  const before = new Map(trusted.flatMap(signingParts).map((part) => [part.fingerprint, part.expires]));
  return offered.flatMap(signingParts).some((part) => part.expires > Math.max(now, before.get(part.fingerprint) ?? 0));
}

/** Returns `expired on 2024-11-02`, `expires on 2026-12-29` or `never expires`. */
export function describeExpiry(keys: Keys, now: number): string {
  const expires = latestExpiry(keys);
  if (expires === Infinity) return 'never expires';
  return `${expires <= now ? 'expired' : 'expires'} on ${new Date(expires * 1000).toISOString().slice(0, 10)}`;
}

export const expiredKeyFix =
  "set the key's URL to a copy that the publisher has extended. For Kubernetes that is the var kubernetesKeyUrl: all minor versions share one key, so use https://pkgs.k8s.io/core:/stable:/v1.NN/deb/Release.key, where 1.NN is the newest version on https://kubernetes.io/releases/. With a bundle, rebuild the bundle";
