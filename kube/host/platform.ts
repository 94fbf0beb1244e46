import { type Diagnostic, type Probe, sh } from '../../lib/index.ts';
import { isAtLeast, named, problemIf } from '../../lib/internal.ts';

/** What prebuilt programs need from a host. */
export interface PlatformState {
  /** The flags in /proc/cpuinfo. Undefined on other CPUs than x86. */
  readonly cpuFlags: readonly string[] | undefined;
  readonly glibc: string | undefined;
}

export const platformProbe: Probe<PlatformState> = {
  script: named(
    'platform',
    sh`
while read -r key _ value; do [ "$key" != flags ] || { echo "cpu $value"; break; }; done </proc/cpuinfo
getconf GNU_LIBC_VERSION 2>/dev/null || :`,
  ),
  parse: (out) => ({
    cpuFlags: /^cpu (.*)$/m.exec(out.toString())?.[1]?.split(' '),
    glibc: /^glibc (\d+\.\d+)/m.exec(out.toString())?.[1],
  }),
};

/** The flags of the level x86-64-v2 in the x86-64 psABI. Linux calls SSE3 `pni`. */
const x86v2Flags = ['cx16', 'lahf_lm', 'pni', 'popcnt', 'sse4_1', 'sse4_2', 'ssse3'];

/** From 2.1, containerd's archive is built on Ubuntu 22.04 and uses symbols of this glibc. */
const containerdGlibc = '2.34';

/** The versions to install. One that is undefined is not checked. */
interface PlatformVersions {
  readonly calico?: string | undefined;
  readonly containerd?: string | undefined;
}

/** Checks that the host can run these releases of Calico and containerd. */
export function checkPlatform(
  { cpuFlags = x86v2Flags, glibc = containerdGlibc }: PlatformState,
  { calico, containerd }: PlatformVersions,
): readonly Diagnostic[] {
  const missing = x86v2Flags.filter((flag) => !cpuFlags.includes(flag));
  return [
    ...problemIf(calico !== undefined && isAtLeast(calico, '3.31') && missing.length > 0, {
      message: `Calico ${calico} needs an x86-64-v2 CPU, but this one lacks ${missing.join(', ')}`,
      fix: "set the virtual machine's CPU type to host or x86-64-v2 instead of kvm64 or qemu64, or turn off Hyper-V's processor compatibility",
    }),
    ...problemIf(containerd !== undefined && isAtLeast(containerd, '2.1') && !isAtLeast(glibc, containerdGlibc), {
      message: `containerd ${containerd} needs glibc ${containerdGlibc}, but the host has ${glibc}`,
      fix: 'upgrade the operating system, or set versions.containerd to a 2.0 release if the Kubernetes version allows it',
    }),
  ];
}
