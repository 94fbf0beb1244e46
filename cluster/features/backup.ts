import { resolve } from 'node:path';
import type { HostSet } from '../../lib/index.ts';
import { omitUndefined } from '../../lib/internal.ts';
import { clusterWide, type Feature, perControlPlane } from '../core/feature.ts';
import { calendarEvent, each, satisfying } from '../core/rules.ts';
import { type ClusterHost, type ClusterMembers, externalEtcd, usesExternalEtcd } from '../core/topology.ts';
import type { ClusterVars } from '../vars.ts';
import { buildModeVars } from './endpoint/modes.ts';

/** Builds the vars of role backup. A relative `backup.directory` is resolved against `folder`, the inventory directory. */
function buildBackupVars({ vars }: ClusterHost, etcd: HostSet<ClusterVars>, folder: string) {
  const { schedule: _, directory, ...settings } = vars.backup;
  return { ...settings, ...buildContentVars(vars, etcd), directory: resolve(folder, directory) };
}

const buildBackupScheduleVars = ({ vars }: ClusterHost, etcd: HostSet<ClusterVars>) => ({
  ...buildContentVars(vars, etcd),
  keep: vars.backup.keep,
  schedule: vars.backup.schedule,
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

export const backupRoleVars = ({ controlPlanes, etcd }: ClusterMembers, folder: string) => ({
  backup: (host: ClusterHost) => buildBackupVars(host, etcd, folder),
  backupSchedule: (host: ClusterHost) => buildBackupScheduleVars(host, etcd),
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
