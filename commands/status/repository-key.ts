// An expired key of the Kubernetes repository stops `patch` and every other refresh of the package lists.

import { createFinding, type Finding } from '../../cluster/core/status.ts';
import type { Report } from '../../kube/host/report.ts';
import { type Script, sh } from '../../lib/index.ts';
import {
  describeExpiry,
  enforcesExpiry,
  latestExpiry,
  renewalPeriod,
} from '../../lib/resources/packages/key-expiry.ts';
import { type PublicKey, readKeys } from '../../lib/resources/packages/openpgp.ts';
import { repoPaths } from '../../lib/resources/packages/repo-definition.ts';

const { apt, dnf } = repoPaths('kubernetes');

export const printRepositoryKey: Script = sh`for key in ${apt.keyPath} ${dnf.keyPath}; do
  [ ! -f "$key" ] || echo "repository-key $(base64 -w 0 "$key")"
done
[ ! -f ${dnf.keyPath} ] || echo "rpm $(rpm --version)"`;

/** Returns undefined if the host has no such key, or accepts an expired one. */
export function parseRepositoryKey(report: Report): readonly PublicKey[] | undefined {
  const [encoded] = report('repository-key');
  if (encoded === undefined || !report('rpm').every(enforcesExpiry)) return undefined;
  return readKeys(Buffer.from(encoded, 'base64'));
}

export function repositoryKeyFindings(keys: readonly PublicKey[] | undefined, at: Date): readonly Finding[] {
  const now = at.getTime() / 1000;
  if (keys === undefined || latestExpiry(keys) >= now + renewalPeriod) return [];

  // It is only a note, because the cluster works, and an air-gapped one may never need the repository.
  const message = `the key of the Kubernetes repository ${describeExpiry(keys, now)}; patch needs a valid one`;
  return [createFinding('note', 'host', message, { fix: 'run `npx konverge site`, which renews it' })];
}
