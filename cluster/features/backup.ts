import { resolve } from 'node:path';
import type { HostSet } from '../../lib/index.ts';
import { omitUndefined } from '../../lib/internal.ts';
import { clusterWide, type Feature, perControlPlane } from '../core/feature.ts';
import { getKubeletSettings } from '../core/kubelet-settings.ts';
import { calendarEvent, each, satisfying } from '../core/rules.ts';
import {
  type ClusterHost,
  type ClusterMembers,
  externalEtcd,
  isEtcdMember,
  usesExternalEtcd,
} from '../core/topology.ts';
import type { ClusterVars } from '../vars.ts';
import { buildModeVars } from './endpoint/modes.ts';
import { listEvictionThresholds } from './preflight.ts';
import { effectiveKubeadm } from './security/components.ts';

/** Builds the vars of role backup. A relative `backup.directory` is resolved against `folder`, the inventory directory. */
function buildBackupVars({ vars }: ClusterHost, etcd: HostSet<ClusterVars>, folder: string) {
  const { schedule: _, directory, ...settings } = vars.backup;
  return { ...settings, ...buildContentVars(vars, etcd), directory: resolve(folder, directory) };
}

/** Enough for etcd's next two log files and a compaction, if the kubelet's thresholds do not cover its disk. */
const etcdReserve = '256Mi';

/** Lists the disk space that a scheduled backup must leave to the kubelet and to etcd. */
function listReserves(host: ClusterHost, first: ClusterHost = host): { path: string; free: string }[] {
  const thresholds = listEvictionThresholds(host, first, getKubeletSettings(effectiveKubeadm(host.vars)));
  return [
    ...thresholds.map(({ path, value }) => ({ path, free: value })),
    ...(isEtcdMember(host) ? [{ path: host.vars.etcd.dataDir, free: etcdReserve }] : []),
  ];
}

const buildBackupScheduleVars = (host: ClusterHost, etcd: HostSet<ClusterVars>, first: ClusterHost | undefined) => ({
  ...buildContentVars(host.vars, etcd),
  keep: host.vars.backup.keep,
  schedule: host.vars.backup.schedule,
  reserves: listReserves(host, first),
});

/** Builds the vars that manual and scheduled backups share. */
function buildContentVars(vars: ClusterVars, etcd: HostSet<ClusterVars>) {
  return {
    cluster: vars.cluster.name,
    apiPort: vars.cluster.apiPort,
    versions: vars.versions,
    ...omitUndefined({ externalEtcd: externalEtcd(vars, etcd) }),
  };
}

const buildRestoreVars = ({ vars }: ClusterHost, members: HostSet<ClusterVars>) => ({
  cluster: vars.cluster.name,
  apiPort: vars.cluster.apiPort,
  members: members.hosts.map(({ name, address }) => ({ name, address })),
  external: usesExternalEtcd({ vars }),
  ...omitUndefined({ externalEtcd: externalEtcd(vars, members) }),
  dataDir: vars.etcd.dataDir,
});

export const backupRoleVars = ({ controlPlanes, etcd, first }: ClusterMembers, folder: string) => ({
  backup: (host: ClusterHost) => buildBackupVars(host, etcd, folder),
  backupSchedule: (host: ClusterHost) => buildBackupScheduleVars(host, etcd, first),
  restore: (host: ClusterHost) => buildRestoreVars(host, usesExternalEtcd(host) ? etcd : controlPlanes),
  restoreMember(host: ClusterHost) {
    const { externalEtcd: _, ...vars } = buildRestoreVars(host, usesExternalEtcd(host) ? etcd : controlPlanes);
    return { ...vars, ...buildModeVars(host.vars.cluster) };
  },
});

const bech32 = 'qpzry9x8gf2tvdw0s3jn54khce6mua7l';
const bech32Generator = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];

/** Verifies the checksum of an age public key, which is Bech32 (BIP 173). The age library loads only asynchronously. */
function hasBech32Checksum(text: string): boolean {
  const separator = text.lastIndexOf('1');
  const prefix = [...Buffer.from(text.slice(0, separator))];
  const data = [...Buffer.from(text.slice(separator + 1))].map((code) => bech32.indexOf(String.fromCodePoint(code)));
  const values = [...prefix.map((code) => code >> 5), 0, ...prefix.map((code) => code & 31), ...data];
  const step = (sum: number, value: number): number =>
    bech32Generator.reduce(
      (next, term, bit) => ((sum >> (25 + bit)) & 1 ? next ^ term : next),
      ((sum & 0x1ffffff) << 5) ^ value,
    );
  return !data.includes(-1) && values.reduce(step, 1) === 1;
}

export const backupFeature: Feature = {
  effects: { backup: clusterWide, ...each('backup.schedule backup.keep', perControlPlane) },
  rules: {
    'backup.schedule': calendarEvent,
    'backup.recipients': satisfying(hasBech32Checksum, 'a complete age public key', 'copy the key again'),
  },
};
