import { isAtLeast } from '../../lib/internal.ts';

const basePlugins = [
  'bandwidth',
  'bridge',
  'dhcp',
  'firewall',
  'host-device',
  'host-local',
  'ipvlan',
  'loopback',
  'macvlan',
  'portmap',
  'ptp',
  'sbr',
  'static',
  'tuning',
  'vlan',
  'vrf',
];

/** Plugins that were added after 1.0, with the first release that has them. */
const laterPlugins = { dummy: '1.2', tap: '1.3' } as const;

/** Lists the plugins in the archive of a release. */
export function listReleasePlugins(version: string): readonly string[] {
  const added = Object.entries(laterPlugins).filter(([, since]) => isAtLeast(version, since));
  return [...basePlugins, ...added.map(([name]) => name)];
}
