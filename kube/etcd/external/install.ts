import { dirname } from 'node:path';
import {
  type AnyResource,
  command,
  type Facts,
  type Probe,
  type Resource,
  type Script,
  sh,
  sourceFor,
} from '../../../lib/index.ts';
import { isAtLeast, sections } from '../../../lib/internal.ts';
import { hasReceipt, releaseArchive } from '../../downloads/release.ts';
import { etcdBinary } from './paths.ts';
import { localEtcdctl } from './peers.ts';
import type { EtcdVars } from './vars.ts';

export const etcdBinaries = (facts: Facts, { version, source }: Pick<EtcdVars, 'version' | 'source'>): AnyResource =>
  releaseArchive(dirname(etcdBinary), {
    name: 'etcd',
    strip: 1,
    ...sourceFor(facts, 'etcd', source),
    // etcdutl restores snapshots since 3.5, and is the only tool that can since 3.6.
    members: { etcd: 'etcd', etcdctl: 'etcdctl', ...(isAtLeast(version, '3.5') ? { etcdutl: 'etcdutl' } : {}) },
  });

/** Exits 0 if the role etcd or etcd-client has been installed. Both write etcdctl. */
export const hasOwnEtcdPrograms: Script = sh`${hasReceipt('etcd')} || ${hasReceipt('etcdctl')}`;

const standaloneDropIn = '/etc/systemd/system/kubelet.service.d/20-etcd-service-manager.conf';

/**
 * Removes the drop-in from the Kubernetes guide to setting up etcd with kubeadm. It makes the kubelet run standalone,
 * so a control plane on the same host fails with "node not found".
 */
export const etcdKubeletDropInAbsent: Resource<unknown> = command('no standalone-kubelet drop-in', {
  changes: [{ path: `remove ${standaloneDropIn}, which prevents the kubelet from registering its Node` }],
  unless: sh`[ ! -e ${standaloneDropIn} ]`,
  run: sh`rm -f ${standaloneDropIn} && systemctl daemon-reload && systemctl try-restart kubelet.service`,
});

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
