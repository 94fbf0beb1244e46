export type OsFamily = 'rhel' | 'debian';
export type Arch = 'amd64' | 'arm64';

/**
 * Information about a host, gathered in the first round trip. Reading `os.family`, `os.major` or `arch` throws Refused
 * on a system for which its type has no value.
 */
export interface Facts {
  readonly os: {
    readonly family: OsFamily;
    /** ID from os-release(5), such as rocky, debian, ubuntu or alpine. */
    readonly id: string;
    /** VERSION_ID, such as `9.3` or `12`. Empty if the system has none. */
    readonly version: string;
    /** The first number of `version`. */
    readonly major: number;
    readonly codename: string | undefined;
  };
  readonly arch: Arch;
  /** The output of `uname -m`, such as `armv7l`. Set only if the architecture is neither amd64 nor arm64. */
  readonly otherArch?: string;
  readonly kernel: string;
  readonly hostname: string;
  readonly machineId: string;
  readonly productUuid: string | undefined;
  readonly cpus: number;
  /** Total memory in MiB. */
  readonly memory: number;
  readonly interfaces: readonly NetworkInterface[];
  /** The destination CIDRs of the main routing table, without `default`. */
  readonly routes: readonly string[];
  /** The interface of the default route. */
  readonly defaultInterface: string | undefined;
  /** The container type as in `systemd-detect-virt --container`. Undefined on bare metal and VMs. */
  readonly container: string | undefined;
  readonly systemd: number | undefined;
  readonly selinux: 'enforcing' | 'permissive' | 'disabled' | 'absent';
  /** The host clock minus the controller clock in milliseconds, corrected for the round-trip time. */
  readonly clockSkew: number;
}

export interface NetworkInterface {
  readonly name: string;
  readonly mac: string | undefined;
  /** Addresses in CIDR notation, such as `192.168.10.11/24`. */
  readonly addresses: readonly string[];
}
