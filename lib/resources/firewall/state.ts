// The probe that all firewall resources share, and the choice between ufw and firewalld.

import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { memoizeWeakly } from '../../core/memoize.ts';
import { batchable } from '../../script/batch.ts';
import { sections } from '../../script/sections.ts';
import { sh } from '../../script/sh.ts';
import { rootStateDir } from '../../script/state-dir.ts';
import type { Probe } from '../contract.ts';
import { notesFrom, type Remark } from '../note-ids.ts';
import { nonEmptyLines } from '../parse.ts';
import { withQuery } from '../query.ts';
import type { Entry } from './effect.ts';
import { type FirewalldState, firewalldProbe, parseFirewalld } from './firewalld-zones.ts';
import { dockerProbe, parseIptables, publishedPortsProbe } from './iptables.ts';
import { firewalldIsStarted } from './programs.ts';
import { type LoginConnection, parseLoginConnection } from './rule.ts';
import { parseUfw, type UfwState, ufwProbe } from './ufw.ts';
import { parseUfwPolicies, type UfwPolicies, ufwPoliciesProbe } from './ufw-policy.ts';

export type Firewall = 'ufw' | 'firewalld' | undefined;

export interface FirewallState {
  /** False without root. */
  readonly isReadable: boolean;
  readonly login: LoginConnection | undefined;
  /** The markers of changes to ufw that were interrupted. */
  readonly unfinished: readonly string[];
  /** The ports that Docker publishes. */
  readonly published: readonly Entry[];
  /** What `systemctl is-enabled` prints for each installed firewall. Empty without systemd. */
  readonly unitFiles?: Readonly<Record<string, string | undefined>>;
  /** The running units that a start of firewalld would stop. */
  readonly conflicts?: readonly string[];
  /** The interfaces whose traffic the host forwards. */
  readonly forwarding?: readonly string[];
  /** The output of `ip -o link show up`. */
  readonly links?: readonly string[];
  /** Missing unless Docker has its rules. `isFiltered` is set if other rules may block the ports that it publishes. */
  readonly docker?: { readonly isFiltered: boolean } | undefined;
  readonly ufwPolicies?: UfwPolicies;
  /** Undefined if it is not installed. */
  readonly ufw: UfwState | undefined;
  readonly firewalld: FirewalldState | undefined;
}

/** ufw writes its files before it loads a rule. A marker in this directory shows that it may not have got that far. */
export const markerDir = `${rootStateDir}/firewall`;

/** With br_netfilter, the firewall also sees what a bridge forwards. */
const forwardingProbe = sh`grep -lsx 1 /proc/sys/net/ipv[46]/conf/*/forwarding | cut -d / -f 7
if grep -qsx 1 /proc/sys/net/bridge/bridge-nf-call-iptables; then
  ip -o link show type bridge 2>/dev/null | cut -d ' ' -f 2 | tr -d :
fi`;

const linksProbe = sh`ip -o link show up 2>/dev/null || :`;

const ruleSections = {
  login: sh`[ "$(id -u)" = 0 ] || exit 0
printf '%s\n' "$KONVERGE_LOGIN_CONNECTION"`,
  unfinished: sh`[ ! -d ${markerDir} ] || ls ${markerDir}`,
  published: publishedPortsProbe,
  unitFiles: sh`for name in ufw firewalld; do
  ! command -v "$name" >/dev/null || echo "$name $(systemctl is-enabled "$name.service" 2>/dev/null)"
done`,
  conflicts: sh`if command -v firewalld >/dev/null; then
  for unit in $(systemctl show --value -p Conflicts firewalld.service 2>/dev/null); do
    ! systemctl is-active --quiet "$unit" || echo "$unit"
  done
fi`,
  ufw: ufwProbe,
  firewalld: firewalldProbe,
};

/** Handlers have their state under the text that the probe had in 0.20. */
const key = sections('firewall', ruleSections, () => undefined).script.text.replace(
  `${firewalldIsStarted.text} && `,
  '',
);

const firewallSections = sections(
  'firewall',
  {
    ...ruleSections,
    forwarding: forwardingProbe,
    links: linksProbe,
    docker: dockerProbe,
    ufwPolicies: ufwPoliciesProbe,
  },
  (output): FirewallState => ({
    isReadable: output('login') !== '',
    login: parseLoginConnection(output('login')),
    unfinished: nonEmptyLines(output('unfinished')),
    published: parseIptables(output('published')),
    unitFiles: Object.fromEntries(nonEmptyLines(output('unitFiles')).map((line) => line.split(' '))),
    conflicts: nonEmptyLines(output('conflicts')),
    forwarding: [...new Set(nonEmptyLines(output('forwarding')))].filter(
      (name) => !['all', 'default', 'lo'].includes(name),
    ),
    links: nonEmptyLines(output('links')),
    docker: output('docker') === '' ? undefined : { isFiltered: output('docker').includes('filtered') },
    ufwPolicies: parseUfwPolicies(output('ufwPolicies')),
    ufw: parseUfw(output('ufw')),
    firewalld: parseFirewalld(output('firewalld')),
  }),
);

/** Every resource reads the whole firewall, so those of a round trip share one answer. */
const sharedScript = batchable<object>(
  () => firewallSections.script,
  (probes) => ({ script: firewallSections.script, answers: (output) => probes.map(() => output) }),
);

const parseShared = memoizeWeakly(firewallSections.parse);

export const firewallProbe = (
  listRemarks: (state: FirewallState) => readonly Remark[] = () => [],
): Probe<FirewallState> =>
  withQuery({ kind: 'firewall' }, { script: sharedScript({}), key, parse: parseShared, ...notesFrom(listRemarks) });

/** @throws BadInput */
export function checkSelection(title: string, firewall: Firewall, zone: string | undefined): void {
  if (firewall !== undefined && !['ufw', 'firewalld'].includes(firewall))
    throw badInput(`${title}: unknown firewall '${firewall}'`, { fix: "use 'ufw' or 'firewalld'" });
  if (zone !== undefined && !/^\w[\w/-]*$/.test(zone)) {
    throw badInput(`${title}: '${zone}' is not the name of a zone`, {
      fix: 'use a name from `firewall-cmd --get-zones`',
    });
  }
}

/** Lists the firewalls that are active, or else those that are installed. */
function listCandidates(state: FirewallState): readonly NonNullable<Firewall>[] {
  const installed = (['ufw', 'firewalld'] as const).filter((name) => state[name] !== undefined);
  const active = installed.filter((name) => state[name]?.isActive);
  return active.length > 0 ? active : installed;
}

export const select = (state: FirewallState, given: Firewall): Firewall => given ?? listCandidates(state)[0];

export function ambiguityError(state: FirewallState, given: Firewall): KonvergeError | undefined {
  if (given !== undefined || listCandidates(state).length < 2) return undefined;
  return refused(`ufw and firewalld are both ${state.ufw?.isActive === true ? 'active' : 'installed and inactive'}`, {
    fix: "set firewall: 'ufw' or firewall: 'firewalld'",
  });
}

export const notInstalledError = (firewall: Firewall): KonvergeError =>
  refused(`${firewall ?? 'a firewall'} is not installed`, {
    fix: `install ${firewall ?? 'ufw or firewalld'} first, for example with pkg()`,
  });
