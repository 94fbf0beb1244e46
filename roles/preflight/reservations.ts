// The kubelet exits if it must reserve more than the host has.

import type { Report } from '../../kube/host/report.ts';
import { type Diagnostic, type Facts, type Script, sh } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import type { Requirements } from './vars.ts';

/** The fact `cpus` leaves out isolated CPUs, which the kubelet counts. */
export const printOnlineCpus: Script = sh`
! read -r online 2>/dev/null </sys/devices/system/cpu/online || echo "online-cpus $online"`;

interface CpuRange {
  readonly first: number;
  readonly last: number;
}

/** Reads a list such as `0,2-3`. */
const parseCpuList = (text: string): readonly CpuRange[] =>
  [...text.matchAll(/(\d+)(?:-(\d+))?/g)].map(([, first, last = first]) => ({
    first: Number(first),
    last: Number(last),
  }));

export function checkReservations(
  { memory }: Facts,
  report: Report,
  { reserved }: Requirements,
): readonly Diagnostic[] {
  const [list] = report('online-cpus');
  if (reserved === undefined || list === undefined) return [];
  const online = parseCpuList(list);
  const count = online.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  const isOnline = (range: CpuRange): boolean =>
    online.some(({ first, last }) => first <= range.first && range.last <= last);
  const fix = 'lower it in kubeadm.kubelet, for this host in host_vars; the kubelet would not start';
  return [
    ...problemIf(!parseCpuList(reserved.cpuList).every(isOnline), {
      message: `reservedSystemCPUs is ${reserved.cpuList}, but the host has the CPUs ${list}`,
      fix,
    }),
    // reservedSystemCPUs replaces the amounts.
    ...problemIf(reserved.cpuList === '' && reserved.cpus > count, {
      message: `kubeReserved and systemReserved take ${reserved.cpus} CPUs, but the host has ${count}`,
      fix,
    }),
    ...problemIf(reserved.memory > memory, {
      message: `kubeReserved, systemReserved and evictionHard take ${reserved.memory} MiB of memory, but the host has ${memory}`,
      fix,
    }),
  ];
}
