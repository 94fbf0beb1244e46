import { isClusterDevice } from '../../kube/network/devices.ts';
import { type AnyResource, absent, type Facts, type Probe, sh, sysctls } from '../../lib/index.ts';
import { networkContains, sysctlKey } from '../../lib/internal.ts';
import type { SysctlVars } from './vars.ts';

/** Sorts before the role's other file, because enabling forwarding deletes the routes learned with accept_ra = 1. */
const fileName = '99-zz-konverge-ra.conf';

const isGlobalIpv6 = (cidr: string): boolean =>
  ['2000::/3', 'fc00::/7'].some((range) => networkContains(range, cidr.replace(/\/\d+$/, '')));

/** Lists the host's own interfaces that have IPv6. A pod or container must never become the router of its host. */
const listUplinks = ({ interfaces }: Facts): readonly string[] =>
  interfaces
    .filter(({ name, addresses }) => /^[\w.-]+$/.test(name) && addresses.some(isGlobalIpv6))
    .map(({ name }) => name)
    .filter((name) => !isClusterDevice(name) && !/^(lo$|docker|br-|podman|virbr)/.test(name));

/**
 * Lists the uplinks on which the kernel processes router advertisements. systemd-networkd and NetworkManager process
 * them in user space, and set accept_ra to 0.
 */
export const advertisementsProbe = (facts: Facts): Probe<readonly string[]> => ({
  script: sh`for name in ${listUplinks(facts)}; do
  # dash reads one byte at a time and the kernel serves only the first, so read fails although it has the digit.
  value=0; read -r value 2>/dev/null <"/proc/sys/net/ipv6/conf/$name/accept_ra"
  [ "$value" = 0 ] || echo "$name"
done
exit 0`,
  parse: (out) => out.toString('utf8').split('\n').filter(Boolean),
  assumed: [],
});

/** With forwarding, the kernel ignores router advertisements unless accept_ra is 2: ip-sysctl.rst. `settings` take precedence. */
export function acceptRouterAdvertisements(
  interfaces: readonly string[],
  settings: SysctlVars['settings'],
): AnyResource {
  const configured = new Set(Object.keys(settings).map(sysctlKey));
  const keys = interfaces
    .map((name) => `net.ipv6.conf.${name.replaceAll('.', '/')}.accept_ra`)
    .filter((key) => !configured.has(key));
  return keys.length === 0
    ? absent(`/etc/sysctl.d/${fileName}`)
    : sysctls(fileName, Object.fromEntries(keys.map((key) => [key, 2])));
}
