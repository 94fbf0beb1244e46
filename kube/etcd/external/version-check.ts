import { type Probe, precondition, type Resource, refused, sh } from '../../../lib/index.ts';
import { archiveReceipts, minorVersion, sections } from '../../../lib/internal.ts';
import { checkEtcdPrerequisite, checkEtcdUpgradePath } from '../versions.ts';
import { localEtcdctl } from './member-state.ts';
import { etcdBinary } from './paths.ts';
import type { EtcdVars } from './vars.ts';

export interface EtcdVersions {
  /** The version of the binary, or undefined if the host has no member. */
  readonly installed: string | undefined;
  /** The version that the local member reports, or undefined if it does not respond. */
  readonly running: string | undefined;
  /** The versions that all responding members report. */
  readonly cluster: readonly string[];
}

export function etcdVersionsProbe(address: string, dataDir: string): Probe<EtcdVersions> {
  return sections(
    'etcd-versions',
    {
      binary: sh`ls ${dataDir}/member/wal/*.wal >/dev/null 2>&1 || exit 0
${etcdBinary} --version 2>/dev/null`,
      local: sh`${localEtcdctl(address)}
[ "$(systemctl is-active etcd.service 2>/dev/null)" = active ] && e endpoint status -w json 2>/dev/null || exit 0`,
      cluster: sh`e endpoint status --cluster -w json 2>/dev/null || :`,
    },
    (output) => ({
      installed: /^etcd Version: (\d+\.\d+\.\d+)/m.exec(output('binary'))?.[1],
      running: parseReportedVersions(output('local'))[0],
      cluster: parseReportedVersions(output('cluster')),
    }),
  );
}

/** Extracts the versions from the output of `etcdctl endpoint status -w json`. */
export const parseReportedVersions = (statuses: string): readonly string[] =>
  [...statuses.matchAll(/"version": *"(\d+\.\d+\.\d+)/g)].flatMap(([, version]) => version ?? []);

/**
 * Refuses to install another minor version unless etcd supports that change. `assumeIntermediate` is for the dry run of
 * an upgrade, which has not installed the intermediate release. Costs no process if the archive is already installed.
 */
export function supportedVersionChange(
  address: string,
  { version, dataDir }: EtcdVars,
  sha256: string,
  assumeIntermediate: boolean,
): Resource<EtcdVersions> {
  const probe = etcdVersionsProbe(address, dataDir);
  const receipt = `${archiveReceipts}/etcd`;
  const script = sh`if [ -r ${receipt} ]; then
  while read -r line; do [ "$line" != ${`archive ${sha256}`} ] || exit 0; done <${receipt}
fi
${probe.script}`;
  return precondition('etcd-version', version, {
    probe: { ...probe, script },
    refuse({ installed, cluster }) {
      if (installed === undefined || minorVersion(installed) === minorVersion(version)) return undefined;
      // While the versions are mixed, etcd allows a member to move to the version of another, in either direction.
      const isMixed = cluster.some((other) => minorVersion(other) === minorVersion(version));
      const [problem] = [
        ...(isMixed ? [] : checkEtcdUpgradePath([installed, ...cluster], version, 'versions.etcd')),
        ...(assumeIntermediate ? [] : checkEtcdPrerequisite([installed, ...cluster], version)),
      ];
      return problem && refused(problem.message, { fix: problem.fix });
    },
  });
}
