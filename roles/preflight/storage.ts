import type { Report } from '../../kube/host/report.ts';
import { defaultEtcdDataDir } from '../../kube/paths.ts';
import { type Diagnostic, type Facts, type Script, sh } from '../../lib/index.ts';
import { isAtLeast, problemIf } from '../../lib/internal.ts';
import type { Verdict } from './results.ts';
import { kubeadmIgnores, type PreflightVars, type Requirements } from './vars.ts';

/** A directory that konverge writes to. */
export interface Directory {
  readonly path: string;
  /** The free space that it needs, in MiB. */
  readonly mib: number;
  readonly holdsPrograms?: boolean;
}

/** Enough for the programs in one directory, or for etcd to start. */
const smallMiB = 256;

/** Lists the directories of a host. Containers run from overlay mounts, so noexec on containerd's directory is harmless. */
export function listDirectories({ os }: Pick<Facts, 'os'>, vars: PreflightVars): readonly Directory[] {
  const { disk } = vars.controlPlane ? vars.minimum : vars.workerMinimum;
  const { containerdRoot, etcdDataDir } = vars.requirements;
  const small = Math.min(disk, smallMiB);
  const programs = (...paths: readonly string[]) => paths.map((path) => ({ path, mib: small, holdsPrograms: true }));
  if (!vars.node && etcdDataDir === undefined) return [{ path: defaultEtcdDataDir, mib: disk }];
  return [
    ...(vars.node ? [containerdRoot, '/var/lib/kubelet'].map((path) => ({ path, mib: disk })) : []),
    ...(etcdDataDir === undefined ? [] : [{ path: etcdDataDir, mib: vars.node ? small : disk }]),
    ...programs('/usr/bin', '/usr/local/bin', ...(vars.node ? ['/usr/local/sbin', '/opt/cni/bin'] : [])),
    // dpkg runs the scripts of packages from here.
    ...(os.family === 'debian' ? [{ path: '/var/lib/dpkg', mib: 0, holdsPrograms: true }] : []),
    ...['/etc', ...(vars.node ? ['/var/log'] : [])].map((path) => ({ path, mib: 0 })),
  ];
}

interface Mount {
  readonly path: string;
  readonly type: string;
  readonly options: readonly string[];
  readonly point: string;
}

const parseMounts = (report: Report): readonly Mount[] =>
  report('mount').flatMap((line) => {
    const [, path, type = '', options = '', point = ''] = /^(.+) (\S+) (\S+) (\S+)$/.exec(line) ?? [];
    return path === undefined ? [] : [{ path, type, options: options.split(','), point }];
  });

export function checkMounts(report: Report, directories: readonly Directory[]): readonly Diagnostic[] {
  const mounts = parseMounts(report);
  const holdsPrograms = ({ path }: Mount): boolean => directories.some((dir) => dir.path === path && dir.holdsPrograms);
  const describe = (option: string, affected: readonly Mount[], need: string): readonly Diagnostic[] => {
    const withOption = affected.filter(({ options }) => options.includes(option));
    return [...new Set(withOption.map(({ point }) => point))].map((point) => {
      const paths = withOption.filter((mount) => mount.point === point).map(({ path }) => path);
      return {
        message: `${point} is mounted with ${option}, but ${need} ${paths.join(', ')}`,
        fix: `remove ${option} from its entry in /etc/fstab and remount it, or mount another file system on that directory`,
      };
    });
  };
  return [
    ...describe('ro', mounts, 'the cluster writes to'),
    ...describe('noexec', mounts.filter(holdsPrograms), 'programs run from'),
  ];
}

/** The file systems that cannot be the upper layer of an overlay (overlayfs.rst in the kernel's documentation). */
const noOverlay = /^(overlay|aufs|ecryptfs|nfs4?|cifs|smb3|ceph|9p|vboxsf|vfat|exfat|ntfs3?|fuseblk)$/;

export function checkOverlayfs(report: Report, { requirements }: PreflightVars): readonly Diagnostic[] {
  const { containerdRoot, overlayfs } = requirements;
  const type = parseMounts(report).find(({ path }) => path === containerdRoot)?.type ?? '';
  const [zfs = '2.2'] = report('zfs');
  const isOldZfs = type === 'zfs' && !isAtLeast(zfs.replace(/-.*/, ''), '2.2');
  const lacksFtype = report('no-ftype').includes(containerdRoot);
  const detail = lacksFtype ? ' without ftype=1' : isOldZfs ? ` ${zfs}` : '';
  return problemIf(overlayfs && (noOverlay.test(type) || isOldZfs || lacksFtype), {
    message: `${containerdRoot} is on ${type}${detail}, on which overlayfs cannot store containers`,
    fix: 'mount ext4 or XFS there, or set containerd.root to a directory on such a file system',
  });
}

/** kubeadm needs an empty directory. The init and join roles handle `member` and `lost+found` themselves. */
export function checkEtcdDirectory(report: Report, vars: PreflightVars): readonly Diagnostic[] {
  const { etcdDataDir = '', stackedEtcd } = vars.requirements;
  const foreign = report('etcd-entry').filter((name) => name !== 'member' && name !== 'lost+found');
  const isIgnored = kubeadmIgnores(vars, `DirAvailable-${etcdDataDir.replaceAll('/', '-')}`);
  return problemIf(stackedEtcd && foreign.length > 0 && !isIgnored, {
    message: `kubeadm needs ${etcdDataDir} to be empty, but it contains ${foreign.slice(0, 5).join(', ')}`,
    fix: 'set etcd.dataDir to an empty directory, or move these files elsewhere if no program uses them',
  });
}

type AuditLog = Requirements['auditLog'];

/** Prints the file system of the audit log, and the space that the log's files already take. */
export const auditLogScript = (directory: string): Script => sh`path=${directory}
while [ ! -d "$path" ]; do path=\${path%/*}; path=\${path:-/}; done
echo 'begin audit-disk'; df -Pk "$path"; echo end
echo 'begin audit-file'; du -k ${directory}/audit*.log* 2>/dev/null; echo end`;

interface Space {
  /** The size of the file system, in MiB. */
  readonly size: number;
  /** The MiB that the log can take: the free space and its own files. */
  readonly available: number;
}

function parseSpace(report: Report): Space | undefined {
  // df -P: file system, size, used, available, capacity, mount point
  const [, size, free] = /\s(\d+)\s+\d+\s+(\d+)\s+\d+%\s/.exec(report('audit-disk').at(-1) ?? '') ?? [];
  if (size === undefined) return undefined;
  const used = report('audit-file').reduce((sum, line) => sum + Number.parseInt(line, 10), 0);
  return { size: Number(size) / 1024, available: Math.floor((Number(free) + used) / 1024) };
}

/** The kubelet evicts pods when less than this share of its file system is free (`nodefs.available`). */
const evictionThreshold = 0.1;

/** Checks that the audit log fits its file system when all rotated files exist. */
export function checkAuditLogSpace(report: Report, auditLog: AuditLog): Verdict {
  const space = parseSpace(report);
  if (auditLog === undefined || space === undefined) return { problems: [], notes: [] };
  const { directory, mib } = auditLog;
  const message = `the audit log can grow to ${mib} MiB, and ${directory} has room for ${space.available}`;
  const fix = 'lower security.audit.maxSize or maxBackups, or set security.audit.directory to a larger file system';
  const isTight = mib <= space.available && space.available - mib < space.size * evictionThreshold;
  return {
    problems: problemIf(mib > space.available, { message, fix }),
    notes: isTight
      ? [`${message}: that leaves less than 10 % free, at which a kubelet on the same disk evicts pods`]
      : [],
  };
}
