// Below an eviction threshold, a Node has the condition DiskPressure: it gets no new pods, and its images are deleted.

import type { Report } from '../../kube/host/report.ts';
import { parseQuantity } from '../../kube/quantity.ts';
import type { Verdict } from './results.ts';
import type { Requirements } from './vars.ts';

type Threshold = NonNullable<Requirements['eviction']>[number];

/** Roughly what the programs, packages and images of a node take. */
const installationMiB = 2048;

/** Reads the size and the free space of a directory's file system, in MiB. */
function parseDisk(report: Report, path: string): { readonly size: number; readonly free: number } | undefined {
  const line = report('free').find((each) => each.startsWith(`${path} `));
  // df -P: file system, size, used, available, capacity, mount point
  const [, size, free] = /\s(\d+)\s+\d+\s+(\d+)\s+\d+%\s/.exec(line ?? '') ?? [];
  return size === undefined ? undefined : { size: Number(size) / 1024, free: Math.floor(Number(free) / 1024) };
}

/** For the kubelet, `100%` turns a threshold off, as `0%` does. */
function toMiB({ value }: Threshold, size: number): number {
  if (value === '100%') return 0;
  const mib = value.endsWith('%') ? (size * Number.parseFloat(value)) / 100 : (parseQuantity(value) ?? 0) / 2 ** 20;
  return Math.floor(mib);
}

/** Refuses only a new host that is below a hard threshold. A running node may need this run for its repair. */
export function checkEviction(
  report: Report,
  joined: boolean,
  { eviction = [] }: Pick<Requirements, 'eviction'>,
): Verdict {
  const findings = eviction.flatMap((threshold) => {
    const { field, signal, value, path } = threshold;
    const disk = parseDisk(report, path);
    if (disk === undefined) return [];
    const limit = toMiB(threshold, disk.size);
    const isTight = limit > 0 && disk.free < limit + (joined ? 0 : installationMiB);
    if (!isTight) return [];
    const before = disk.free < limit ? '' : ' before the installation';
    return {
      isFatal: !joined && field === 'evictionHard' && disk.free < limit,
      message: `${path} has ${disk.free} MiB free${before}, and the kubelet evicts pods below ${limit} MiB (${signal}: ${value})`,
      fix: `free space there, or lower ${signal} in kubeadm.kubelet.${field}`,
    };
  });
  return {
    problems: findings.filter(({ isFatal }) => isFatal).map(({ message, fix }) => ({ message, fix })),
    notes: findings.filter(({ isFatal }) => !isFatal).map(({ message, fix }) => `${message}: ${fix}`),
  };
}
