import type { Report } from '../../kube/host/report.ts';
import { type Facts, type Script, sh } from '../../lib/index.ts';
import type { Requirements } from './vars.ts';

/** Returns the interface that has this address. */
export const findDevice = ({ interfaces }: Facts, address: string): string | undefined =>
  interfaces.find(({ addresses }) => addresses.some((cidr) => cidr.startsWith(`${address}/`)))?.name;

export const mtuScript = (device: string): Script =>
  sh`! read -r mtu 2>/dev/null <${`/sys/class/net/${device}/mtu`} || printf 'mtu %s %s\n' "$mtu" ${device}`;

/** Only a note, because the host may reach the other nodes through another interface. */
export function describeSmallMtu(report: Report, { minimumMtu = 0 }: Requirements): readonly string[] {
  const [mtu, device] = report('mtu')[0]?.split(' ') ?? [];
  if (!(Number(mtu) < minimumMtu)) return [];
  return [
    `${device} has the MTU ${mtu}, but encapsulated pod traffic needs ${minimumMtu}: lower calico.mtu, or large packets will be lost`,
  ];
}
