import { commandFailed, type KonvergeError } from '../../core/errors.ts';
import { suggestFix } from '../suggest-fix.ts';
import { packageMissing } from './package-wish.ts';

/** `title` says which program failed and how (`dpkg --configure -a failed (exit 1)`), `said` what it printed. */
export function toolFailed(title: string, said: string): KonvergeError {
  const missing = /^No match for argument: (\S+)/m.exec(said)?.[1];
  if (missing !== undefined) return packageMissing(missing, undefined, [], said);
  const ran = title.replace(/ failed \(exit \d+\)$/, '');
  return commandFailed(title, {
    ran,
    said,
    fix: mendFor(said) ?? `run \`${ran}\` on the host, correct what it reports, then run again`,
  });
}

function mendFor(said: string): string | undefined {
  for (const [pattern, words] of mends) {
    const found = pattern.exec(said)?.[0];
    if (found !== undefined) return found.replace(pattern, words);
  }
  return suggestFix(said);
}

/**
 * Since apt 3 (Debian 13) kinds of signatures end on a day: SHA-1 and OpenPGP v3 did on 2026-02-01. pkgs.k8s.io has the latter for
 * minors that had no release since: https://github.com/kubernetes/release/issues/3869
 */
export const outdatedSignature = 'not considered secure since';
export const outdatedSignatureFix =
  'take a later version, whose repository is signed anew; or set a later day in a copy of /usr/share/apt/default-sequoia.config as /etc/crypto-policies/back-ends/apt-sequoia.config';

/** What apt, dpkg, dnf 4 and dnf5 say, and what helps; `$1` is what the pattern found. */
const mends: readonly (readonly [RegExp, string])[] = [
  [
    /filtered out by exclude filtering for argument: (\S+)|Argument '([^']*)' matches only excluded packages/,
    '$1$2 is excluded by dnf.conf, by its repository or by dnf versionlock: allow it there',
  ],
  [
    /Malformed [^\n]*?(\/\S+)|Parsing file "?([^"\s]+)/,
    'correct $1$2: until then no package can be installed on this host',
  ],
  [
    /list of sources could not be read|contains no section headers/,
    'correct the list of repositories that is named: until then no package can be installed on this host',
  ],
  [
    /error processing package (\S+)|scriptlet failed|Error in \S+ scriptlet/,
    "a package's own script failed: correct what it reports ($1), then run again",
  ],
  [
    /unmet dependencies|nothing provides|conflicting requests|held broken packages/,
    'wish for versions that fit together, or release what is held or excluded',
  ],
  [new RegExp(outdatedSignature), outdatedSignatureFix],
  [
    /EXPKEYSIG|Expired on \d{4}-/,
    "a repository's key has expired: install the extended key from its publisher (`npx konverge site` renews the key of Kubernetes)",
  ],
  [
    /Failed to fetch|Cannot download|Could not resolve|Failed to download|Cannot prepare internal mirrorlist/,
    'check that the host reaches its package repositories (name server, proxy, firewall), then run again',
  ],
  [
    /NO_PUBKEY|is not signed|GPG check FAILED/,
    'import the key that it is signed with, or take it from a repository whose key the host has',
  ],
];
