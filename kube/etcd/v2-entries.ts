// etcd replays its log from the last raft snapshot when it starts. Up to 3.5, it logs each start of a member and each
// change of the cluster's version as a v2 request, on which 3.7 panics with "unmarshal should never fail".

import { type Context, type Diagnostic, type HostView, type Probe, sh } from '../../lib/index.ts';
import { minorVersion, named, problemIf } from '../../lib/internal.ts';
import { queryHosts } from '../query-hosts.ts';
import { printEtcdFlag } from './database.ts';

/**
 * Whether the member's log has v2 requests, and its newest snapshot is from before the cluster reached 3.6. A cluster that
 * 3.6 has created or restored has no such requests. The length before `/0/version` is the byte of a newline.
 */
export const v2EntriesProbe: Probe<boolean> = {
  script: named(
    'etcd-v2-entries',
    sh`data=$(${printEtcdFlag('data-dir')}) log=$(${printEtcdFlag('wal-dir')})
for snapshot in "$data"/member/snap/*.snap; do :; done
! grep -aqsE '"Path":"/0/version"[^}]*"Value":"3\.[6-9]\.' "$snapshot" || exit 0
! grep -aqs -e 'PUT../0/members/' -e '^/0/version' "\${log:-$data/member/wal}"/*.wal || echo yes`,
  ),
  parse: (out) => out.toString('utf8').trim() === 'yes',
};

interface Upgrade {
  readonly members: readonly HostView[];
  readonly running: readonly string[];
  readonly target: string;
  readonly isExternal: boolean;
}

/** Reports the members that the target version could not start. It reads nothing unless this is the step from 3.6 to 3.7. */
export async function checkV2Entries(context: Context, upgrade: Upgrade): Promise<readonly Diagnostic[]> {
  if (!isUpgradeTo37(upgrade.running, upgrade.target)) return [];
  const results = await queryHosts(context, upgrade.members, ({ read }) => read(v2EntriesProbe));
  const names = results.filter(({ answer }) => answer).map(({ host }) => host.name);
  return problemIf(names.length > 0, describeV2Entries(names.join(', '), upgrade.isExternal));
}

const isUpgradeTo37 = (running: readonly string[], target: string): boolean =>
  minorVersion(target) === '3.7' && running.some((version) => minorVersion(version) === '3.6');

export function describeV2Entries(hosts: string, isExternal: boolean): Diagnostic {
  const setting = isExternal ? 'etcd.snapshotCount: 1000' : 'kubeadm.etcdExtraArgs.snapshot-count: "1000"';
  return {
    message: `etcd 3.7 could crash on ${hosts}: the log has entries of etcd 3.5, and 3.6 has not taken a raft snapshot since`,
    fix: `run again later: by default, etcd takes one after 10,000 writes; to get it sooner, set ${setting} and run npx konverge site with the versions that are running`,
  };
}
