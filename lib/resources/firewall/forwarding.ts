// What `firewallEnabled` does to the traffic that a host forwards, if the author has not declared that.

import { type Fault, fault, refuseFault } from '../../core/faults.ts';
import type { Reader } from '../contract.ts';
import type { Remark } from '../note-ids.ts';
import { type Desired, findZone } from './desired-policy.ts';
import { chooseTarget, forwardedBy, zoneOf } from './firewalld-policy.ts';
import type { Forwarded } from './rule.ts';
import type { FirewallState } from './state.ts';

const dockerBridge = /^(?:docker0|docker_gwbridge|br-[\da-f]{12})$/;

/** Lists the forwarding interfaces that are up. It leaves out a bond's members, and those that Docker's rules admit. */
function listRouted({ forwarding = [], links = [], docker }: FirewallState): readonly string[] {
  const rows = links.map((row) => ({
    name: /^\d+: ([^:@]+)/.exec(row)?.[1] ?? '',
    master: / master (\S+)/.exec(row)?.[1],
    isBonded: /[<,]SLAVE[,>]/.test(row),
  }));
  const isDockers = (name: string): boolean => docker !== undefined && dockerBridge.test(name);

  // A bridge forwards between its ports, although they have no setting for it.
  const names =
    rows.length === 0
      ? forwarding
      : rows
          .filter(
            ({ name, master, isBonded }) =>
              !isBonded && !isDockers(master ?? '') && forwarding.includes(master ?? name),
          )
          .filter(({ name }) => !rows.some(({ master, isBonded }) => master === name && !isBonded))
          .map(({ name }) => name);
  return names.filter((name) => !isDockers(name));
}

/** Returns the policy for forwarded traffic that applies now, and the one that the resource leaves for the next boot. */
export function compareForwarding(
  state: FirewallState,
  desired: Desired,
): Readonly<Record<'now' | 'later', Forwarded>> {
  const [firewalld, zone = ''] = findZone(state, desired) ?? [];
  if (firewalld !== undefined) {
    const [runtime, permanent] = [zoneOf(firewalld, 'runtime', zone), zoneOf(firewalld, 'permanent', zone)];
    const { interfaces } = firewalld.isActive ? runtime : permanent;
    const routed = listRouted(state);
    const staysInZone = routed.length > 1 && routed.every((name) => interfaces.includes(name));
    const isOpenNow = !firewalld.isActive || (staysInZone && runtime.forwardsWithin);
    const isOpenLater = staysInZone && permanent.forwardsWithin && desired.forwarded !== 'deny';
    return {
      now: isOpenNow ? 'allow' : forwardedBy(runtime.targetName),
      later: isOpenLater ? 'allow' : forwardedBy(chooseTarget(firewalld, zone, desired)),
    };
  }

  const { forwarded = 'deny', loadedForwarded } = state.ufwPolicies ?? {};
  const now = loadedForwarded ?? (state.ufw?.isActive === true ? forwarded : 'allow');
  return { now, later: desired.forwarded ?? forwarded };
}

/** Returns undefined for a host that forwards nothing. */
export function describeForwarded({ forwarding = [] }: FirewallState): string | undefined {
  if (forwarding.length === 0) return undefined;
  const more = forwarding.length > 4 ? ` and ${forwarding.length - 4} more` : '';
  return `the traffic that this host forwards (${forwarding.slice(0, 4).join(', ')}${more})`;
}

/** Whether a policy that blocks would cut traffic for which nobody has written a rule. */
const dependsOnPolicy = (state: FirewallState, desired: Desired): boolean =>
  listRouted(state).length > 1 && (findZone(state, desired) !== undefined || state.ufw?.hasRoutes !== true);

const forwardingFault = (message: string): Fault =>
  fault('firewall-forwarding', { message, fix: "set forwarded: 'allow' to keep it, or 'deny'" });

/**
 * Says what a change does with forwarded traffic, unless the author has declared that.
 * @param isCertain - false if the state may lack the change of an earlier step, as under `--check`
 * @throws Refused if the change cuts that traffic
 */
export function checkForwarding(host: Reader, state: FirewallState, desired: Desired, isCertain = true): void {
  const traffic = describeForwarded(state);
  if (traffic === undefined || desired.forwarded !== undefined) return;
  const note = (text: string): void => host.note?.(text, 'firewall-forwarding');

  const { now, later } = compareForwarding(state, desired);
  const isRunningFirewalld = findZone(state, desired)?.[0].isActive === true;
  if (now === 'allow' && later === 'deny') {
    if (isCertain && dependsOnPolicy(state, desired)) {
      const error = refuseFault(forwardingFault(`the firewall would block ${traffic}`));
      if (error !== undefined) throw error;
    } else
      note(`the firewall will block ${traffic}, unless a rule admits it; set forwarded: 'allow' to keep it, or 'deny'`);
  } else if (isRunningFirewalld && (now === 'allow') !== (desired.incoming === 'allow'))
    note(
      `\`incoming\` does not apply to ${traffic}, whose policy stays ${now}; set forwarded: '${now}' to confirm that`,
    );
}

/** For a host that needs no change. */
export function listBootDifferences(state: FirewallState, desired: Desired): readonly Remark[] {
  const traffic = describeForwarded(state);
  const { now, later } = compareForwarding(state, desired);
  if (traffic === undefined || now === later) return [];

  const text = `the policy for ${traffic} is ${now} now, but ${later} after a reload or a reboot`;
  if (now === 'allow' && dependsOnPolicy(state, desired)) return [forwardingFault(text)];

  const reload = findZone(state, desired) === undefined ? 'ufw reload' : 'firewall-cmd --reload';
  const fix = `set forwarded: '${now}' to keep it, or run \`${reload}\` to apply that now`;
  return [{ id: 'firewall-differs-at-boot', text: `${text}; ${fix}` }];
}
