import { refused } from '../../core/errors.ts';
import { sections } from '../../script/sections.ts';
import { sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import { trimmedLines } from '../parse.ts';
import { unameMachines } from './arch.ts';
import type { Facts } from './facts.ts';
import { parseNetwork } from './network.ts';
import { detectOs } from './os.ts';
import { resolveGetters } from './unavailable.ts';

/** When the controller sent the probe and received its result, in milliseconds since the epoch. */
export interface RequestTimes {
  readonly sentAt: number;
  readonly receivedAt: number;
}

const hasIp = sh`command -v ip >/dev/null`;

/**
 * Gathers all facts with few processes. The shell reads short files with `read`, which fails on a last line without a
 * newline (as in /sys/fs/selinux/enforce) but still sets the variable. Without iproute2, it reads the kernel's tables.
 */
const factSections = sections(
  'facts',
  {
    os: sh`now=$(date +%s.%N)
first_line() { line=; { read -r line <"$1" || [ "$line" ]; } 2>/dev/null && printf '%s\n' "$line"; }
if [ -r /etc/os-release ]; then os=/etc/os-release; else os=/usr/lib/os-release; fi
while read -r line || [ "$line" ]; do printf '%s\n' "$line"; done 2>/dev/null <"$os"`,
    uname: sh`uname -nrm`,
    cpus: sh`nproc 2>/dev/null || grep -c ^processor /proc/cpuinfo`,
    memory: sh`first_line /proc/meminfo`,
    'machine-id': sh`first_line /etc/machine-id`,
    'product-uuid': sh`first_line /sys/class/dmi/id/product_uuid`,
    link: sh`${hasIp} && ip -o link show`,
    addr: sh`${hasIp} && ip -o addr show`,
    route: sh`${hasIp} && ip -o -4 route show table main`,
    route6: sh`${hasIp} && ip -o -6 route show table main 2>/dev/null`,
    'proc-macs': sh`${hasIp} || for path in /sys/class/net/*/address; do
  if read -r mac <"$path"; then path=\${path%/address}; echo "\${path##*/} $mac"; fi
done 2>/dev/null`,
    'proc-route': sh`${hasIp} || cat /proc/net/route`,
    'proc-fib': sh`${hasIp} || cat /proc/net/fib_trie`,
    container: sh`if [ -s /run/systemd/container ]; then first_line /run/systemd/container
elif [ -e /.dockerenv ]; then echo docker
elif [ -e /run/.containerenv ]; then echo podman
else
  systemd-detect-virt --container 2>/dev/null
  { tr '\0' '\n' </proc/1/environ | sed -n 's/^container=//p'; } 2>/dev/null
fi`,
    systemd: sh`systemctl --version 2>/dev/null`,
    selinux: sh`first_line /sys/fs/selinux/enforce
if [ -e /etc/selinux/config ]; then echo configured; fi`,
    clock: sh`echo "$now"; date +%s.%N`,
  },
  (output) => (name: Parameters<typeof output>[0]) => trimmedLines(output(name)),
);

/** `parse` assumes a round-trip time of zero. Call `parseFacts` with the real times for an accurate `clockSkew`. */
export const factsProbe: Probe<Facts> = {
  script: factSections.script,
  parse: (out) => {
    const receivedAt = Date.now();
    return parseFacts(out, { sentAt: receivedAt, receivedAt });
  },
};

export function parseFacts(out: Buffer, times: RequestTimes): Facts {
  const section = factSections.parse(out);
  // uname(1) prints the fields in this order regardless of the order of the flags (POSIX).
  const [hostname = '', kernel = '', machine = ''] = section('uname')[0]?.split(' ') ?? [];
  const [, systemdVersion] = /^systemd (\d+)/.exec(section('systemd')[0] ?? '') ?? [];
  const arch = (['amd64', 'arm64'] as const).find((candidate) => unameMachines[candidate] === machine);
  return resolveGetters({
    os: detectOs(section('os').join('\n')),
    get arch() {
      if (arch !== undefined) return arch;
      throw refused(`unsupported CPU architecture: ${machine}`, {
        fix: 'use an x86_64 (amd64) or aarch64 (arm64) host; in your own role, test facts.otherArch before you read arch',
      });
    },
    ...(arch === undefined && { otherArch: machine }),
    kernel,
    hostname,
    machineId: section('machine-id')[0] ?? '',
    productUuid: section('product-uuid')[0]?.toLowerCase(),
    cpus: Number(section('cpus')[0]),
    memory: Math.floor(Number(/\d+/.exec(section('memory').join())?.[0]) / 1024),
    ...parseNetwork(section),
    container: section('container').find((word) => word !== 'none'),
    systemd: systemdVersion === undefined ? undefined : Number(systemdVersion),
    selinux: parseSelinux(section('selinux')),
    clockSkew: computeClockSkew(section('clock'), times),
  });
}

/**
 * /sys/fs/selinux/enforce exists while SELinux is enabled, regardless of /etc/selinux/config (selinux(8)). Without that
 * config file no policy is loaded: the kernel can have SELinux enabled although none of its packages is installed.
 */
function parseSelinux(lines: readonly string[]): Facts['selinux'] {
  if (lines[0] === '1') return 'enforcing';
  if (!lines.includes('configured')) return 'absent';
  return lines[0] === '0' ? 'permissive' : 'disabled';
}

/**
 * Computes the offset as the mean of both one-way differences (RFC 5905 §8). `stamps` are the host's clock at the start
 * and the end of the probe.
 */
function computeClockSkew(stamps: readonly string[], { sentAt, receivedAt }: RequestTimes): number {
  const [first = Number.NaN, last = Number.NaN] = stamps.map(parseMilliseconds);
  return Math.round((first - sentAt + (last - receivedAt)) / 2);
}

/** Parses `1700000000.123456789`. A busybox without nanoseconds prints `%N` or nothing after the point. */
function parseMilliseconds(stamp: string): number {
  const [seconds, nanoseconds = ''] = stamp.split('.');
  const rest = /^\d{9}$/.test(nanoseconds) ? Number(nanoseconds) / 1e6 : 500;
  return Number(seconds) * 1000 + rest;
}
