import { fileExistsProbe } from '../../kube/api/record.ts';
import { waitForEndpointReady } from '../../kube/endpoint/readiness.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import { type AnyResource, type Context, type HostView, type Script, sh } from '../../lib/index.ts';
import { temporary } from './node.ts';
import type { OsPatchVars } from './vars.ts';

// Moves the virtual IP away from a host, and back. A move resets the connections to it.

/** Exists on the host that gave up the virtual IP, which has the highest priority and will claim it again. */
export const vipMarker = '/var/lib/konverge/patch.virtual-ip';

type Endpoint = Pick<OsPatchVars, 'vip' | 'endpoint' | 'endpointPort'>;

export const usesVirtualIp = ({ endpointMode = 'virtual-ip' }: OsPatchVars): boolean => endpointMode === 'virtual-ip';

const holdsVip = ({ endpoint, vip = endpoint }: Endpoint): Script => sh`ip -o address show to ${vip} | grep -q .`;

/**
 * Drops new connections to the virtual IP, and gives the recent ones a second to end. Clients repeat their SYN, and reach
 * the next holder. Another session removes the rule, so that a killed run cannot leave it behind.
 */
function deferNewConnections({ endpoint, vip = endpoint, endpointPort }: Endpoint): Script {
  const rule = ['INPUT', '-d', vip, '-p', 'tcp', '--syn', '--dport', `${endpointPort}`, '-j', 'DROP'];
  return sh`list_clients() { ss -Htn state established src ${`${vip}:${endpointPort}`} | awk '{ print $4 }'; }
long_lived=$(list_clients)
sleep 0.5
if setsid -f sh -c 'iptables -w -I "$@" && sleep 5 && iptables -w -D "$@"' sh ${rule} </dev/null >/dev/null 2>&1; then
  n=0
  until iptables -w -C ${rule} 2>/dev/null && ! list_clients | grep -qvxF -e "$long_lived"; do
    n=$((n + 1)); [ $n -le 20 ] || break
    sleep 0.05
  done
fi`;
}

/** keepalived is disabled too, or it would claim the address at boot, before this host's API server is ready. */
const keepalivedStopped = (vars: Endpoint): AnyResource =>
  temporary('release the virtual IP', {
    unless: sh`! systemctl -q is-active keepalived.service && ! systemctl -q is-enabled keepalived.service`,
    run: sh`systemctl disable keepalived.service || exit 1
if ${holdsVip(vars)}; then
  : >${vipMarker}
  ${deferNewConnections(vars)}
fi
systemctl stop keepalived.service`,
  });

const keepalivedRunning = temporary('start keepalived', {
  unless: sh`systemctl -q is-active keepalived.service && systemctl -q is-enabled keepalived.service`,
  run: sh`systemctl enable keepalived.service && systemctl start keepalived.service`,
});

/** A keepalived that stops announces it, and the member with the highest priority takes over at once. */
const vipHandedBack = (vars: Endpoint): AnyResource =>
  temporary('hand the virtual IP back', {
    unless: sh`! ${holdsVip(vars)}`,
    run: sh`${deferNewConnections(vars)}
systemctl restart keepalived.service`,
  });

const markerRemoved = temporary('record the return of the virtual IP', {
  unless: sh`[ ! -e ${vipMarker} ]`,
  run: sh`rm -f ${vipMarker}`,
});

export async function releaseVip({ ensure }: Context, vars: OsPatchVars): Promise<void> {
  await ensure(keepalivedStopped(vars), waitForEndpointReady(vars));
}

/** Starts keepalived. It would take its address back after three seconds, without warning, so the holder hands it over first. */
export async function reclaimVip(context: Context, vars: OsPatchVars, others: readonly HostView[]): Promise<void> {
  const wasHolder = await context.read(fileExistsProbe(vipMarker));
  await context.ensure(keepalivedRunning);
  if (!wasHolder) return;
  await queryHosts(context, others, (other) => other.ensure(vipHandedBack(vars)));
  await context.ensure(markerRemoved);
}
