import { type Probe, sh } from '../../lib/index.ts';
import { type FileSetting, findLaterSettings, printSysctlFiles, sections } from '../../lib/internal.ts';

export interface SysctlEnvironment {
  readonly hasNetworkManager: boolean;
  /** systemd-networkd runs, and has written its state. */
  readonly hasNetworkd: boolean;
  /** The settings of all files, in the order in which they are applied at boot. */
  readonly persisted: readonly FileSetting[];
}

/** Detects NetworkManager and systemd-networkd, and reads the sysctl.d(5) files of every directory. */
export function sysctlEnvironmentProbe(): Probe<SysctlEnvironment> {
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
      persisted: findLaterSettings(output('files').split('\n'), ''),
    }),
  );
  return { ...probe, assumed: { hasNetworkManager: false, hasNetworkd: false, persisted: [] } };
}
