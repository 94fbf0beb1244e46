// What `--check` says about the traffic that a change of `firewallEnabled` blocks.

import type { AnyResource, Reader } from '../contract.ts';
import { type Desired, findZone } from './desired-policy.ts';
import { admitsLogin, allPorts, allTraffic, type Entry, listDeciding, toEntries } from './effect.ts';
import { ruleOf } from './firewall-rule.ts';
import { admitsIncoming, listUplinkEntries, zoneOf } from './firewalld-policy.ts';
import { checkForwarding, compareForwarding, describeForwarded } from './forwarding.ts';
import { listenersProbe } from './listeners.ts';
import { anywhere, describeLogin, type Traffic } from './rule.ts';
import type { FirewallState } from './state.ts';

/** For `--check`. The host shows none of the `earlier` changes of a dry run, so their rules are added to its own. */
export async function predictCuts(
  host: Reader,
  state: FirewallState,
  desired: Desired,
  earlier: readonly AnyResource[],
): Promise<void> {
  const added = earlier.flatMap((resource) => {
    const rule = ruleOf(resource);
    return rule?.action === 'allow' ? toEntries('', 'allow', rule) : [];
  });
  const entries = [...added, ...listEntriesAfter(state, desired)];

  const { login } = state;
  if (login !== undefined && !admitsLogin(entries, login)) {
    const fix = `add firewallRule('${login.port}/tcp') before firewallEnabled()`;
    host.note?.(
      `no rule is known to admit ${describeLogin(login)}, so the run may fail and roll back; ${fix}`,
      'firewall-blocks-login',
    );
  }

  const editsSettings = earlier.some(({ evidence }) => evidence?.paths.some((path) => /ufw|firewalld/.test(path)));
  checkForwarding(host, state, desired, !editsSettings);

  const { now } = compareForwarding(state, desired);
  const forwarded = now === 'allow' && desired.forwarded === 'deny' ? describeForwarded(state) : undefined;
  const cuts = [await listCutPorts(host, state, desired, entries), forwarded ?? []].flat();
  if (cuts.length > 0) host.note?.(`the default policy would block ${cuts.join(', ')}`, 'firewall-blocks-traffic');
}

/** Names the listening ports that only the default policy keeps open. */
async function listCutPorts(
  host: Reader,
  state: FirewallState,
  desired: Desired,
  after: readonly Entry[],
): Promise<readonly string[]> {
  const before = listOpenEntries(state, desired);
  if (desired.incoming === 'allow' || before.length === 0) return [];

  const { stdout } = await host.run(listenersProbe.script, { what: 'list the listening ports' });
  const cut = listenersProbe.parse(stdout).filter((port) => isAdmitted(before, port) && !isAdmitted(after, port));
  return [...new Set(cut.map(({ label }) => label))];
}

/** A rule for all ports that admits only some sources or one interface is not meant for this port. */
function isAdmitted(entries: readonly Entry[], port: Traffic): boolean {
  const isForPorts = ({ first, last }: Entry): boolean => first > allPorts.first || last < allPorts.last;
  const isForAnyone = ({ from, isNarrowed }: Entry): boolean =>
    !isNarrowed && [anywhere.IPv4, anywhere.IPv6].some((all) => all === from);
  const general = entries.filter((entry) => isForPorts(entry) || isForAnyone(entry));
  return listDeciding(general, port).some(({ action }) => action === 'allow');
}

/** Lists what decides incoming traffic now, or nothing if the default policy blocks already. */
function listOpenEntries(state: FirewallState, desired: Desired): readonly Entry[] {
  const [firewalld, zone = ''] = findZone(state, desired) ?? [];
  if ((firewalld ?? state.ufw)?.isActive !== true) return toEntries('', 'allow', allTraffic);

  const isOpen =
    firewalld === undefined
      ? (state.ufwPolicies?.loadedIncoming ?? state.ufw?.incoming) === 'allow'
      : admitsIncoming(zoneOf(firewalld, 'runtime', zone));
  return isOpen ? listEntriesAfter(state, { ...desired, incoming: 'allow' }) : [];
}

/** A firewall that is not installed yet counts as one without rules. */
function listEntriesAfter(state: FirewallState, desired: Desired): readonly Entry[] {
  const zone = findZone(state, desired);
  if (zone !== undefined) return listUplinkEntries(...zone, desired.incoming);
  return [
    ...(state.ufw?.rules ?? []).flatMap(({ entries }) => entries),
    ...toEntries('', desired.incoming, allTraffic),
  ];
}
