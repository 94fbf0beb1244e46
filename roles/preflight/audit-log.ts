import type { Report } from '../../kube/host/report.ts';
import { type Diagnostic, type Script, sh } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import type { Requirements } from './vars.ts';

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
export function checkAuditLogSpace(
  report: Report,
  auditLog: AuditLog,
): { readonly problems: readonly Diagnostic[]; readonly notes: readonly string[] } {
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
