import { type Probe, sh } from '../../lib/index.ts';
import { type FileSetting, findLaterSettings, printSysctlFiles, sections } from '../../lib/internal.ts';

export interface SysctlEnvironment {
  readonly hasNetworkManager: boolean;
  /** systemd-networkd runs, and has written its state. */
  readonly hasNetworkd: boolean;
  /** Settings from files that are applied after konverge's file at boot, in that order. */
  readonly later: readonly FileSetting[];
  /** The settings of all files, in that order. */
  readonly persisted: readonly FileSetting[];
}

/** Detects NetworkManager and systemd-networkd, and reads the sysctl.d(5) files, in any directory, that sort after `name`. */
export function sysctlEnvironmentProbe(name: string): Probe<SysctlEnvironment> {
  const probe = sections(
    'sysctl-environment',
    {
      networkManager: sh`[ ! -d /etc/NetworkManager/conf.d ] || echo yes`,
      networkd: sh`[ ! -e /run/systemd/netif/state ] || echo yes`,
      files: printSysctlFiles,
    },
    (output) => ({
      hasNetworkManager: output('networkManager') !== '',
      hasNetworkd: output('networkd') !== '',
      later: findLaterSettings(output('files').split('\n'), name),
      persisted: findLaterSettings(output('files').split('\n'), ''),
    }),
  );
  return { ...probe, assumed: { hasNetworkManager: false, hasNetworkd: false, later: [], persisted: [] } };
}
