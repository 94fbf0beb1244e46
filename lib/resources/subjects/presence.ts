// Probes that tell whether a recorded subject is still on the host. `declared` lists the subjects that the project has
// now, because only the host knows that two names, such as a group and its gid, mean the same thing.

import { type Script, sh } from '../../script/sh.ts';
import type { KeysState } from '../accounts/authorized-keys.ts';
import { getent } from '../accounts/entries.ts';
import { parsePublicKey } from '../accounts/public-keys.ts';
import { findGroup, firstRegularUid, type UserState } from '../accounts/user-plan.ts';
import { combine } from '../combine.ts';
import type { Probe, Resource, Subject } from '../contract.ts';
import { absent } from '../files/absent.ts';
import { pathProbe } from '../files/path-probe.ts';
import { baseName, parentDir } from '../files/paths.ts';
import { findingsAfter, findingsOf, withFindings } from '../findings.ts';
import { type FirewallState, select as selectFirewall } from '../firewall/firewall-rule.ts';
import { withQuery } from '../query.ts';
import type { ServiceState } from '../services/service-probe.ts';
import { noManager } from '../services/user-manager.ts';
import { declaresContent, serviceSubject } from './subject.ts';

export interface Presence {
  /** `unknown` if the host cannot tell, as with a container engine that is down. */
  readonly state: 'present' | 'absent' | 'unknown';
  /** What the operator should know before removing it. */
  readonly caution?: string;
}

const gone: Presence = { state: 'absent' };
export const unknown: Presence = { state: 'unknown' };
export const present = (caution?: string): Presence => ({
  state: 'present',
  ...(caution !== undefined && { caution }),
});

type Details = NonNullable<Subject['details']>;

const detailsOfType = (type: string, subjects: readonly Subject[]): readonly Details[] =>
  subjects.filter((subject) => subject.type === type).map(({ details = {} }) => details);

/** A subject is gone if the resource that removes it has nothing to do. Otherwise, `judge` decides. */
export const presenceBy = <State>(
  remover: Resource<State>,
  judge: (state: State) => Presence = () => present(),
): Probe<Presence> => ({
  script: remover.probe.script,
  parse(out) {
    const state = remover.probe.parse(out);
    return remover.diff(state, { changed: () => false }).length === 0 ? gone : judge(state);
  },
});

/** Present while any of the paths exists. */
export const pathPresence = (...paths: readonly string[]): Probe<Presence> =>
  presenceBy(
    combine(
      'paths',
      paths.join(' '),
      paths.map((path) => ({ resource: absent(path) })),
    ),
  );

/** Prints `declared` if the path is the default file of a user who has declared keys. */
function printIfKeysFile(path: string, declared: readonly Subject[]): Script {
  if (baseName(path) !== 'authorized_keys') return sh``;
  const users = detailsOfType('key', declared).flatMap(({ user, path: own }) =>
    own === undefined ? (user ?? []) : [],
  );
  if (users.length === 0) return sh``;
  return sh`{ ${getent('passwd', [...new Set(users)])}; } | cut -d : -f 6 | while IFS= read -r home; do
  [ "$(readlink -f "$home/.ssh")" != "$(readlink -f ${parentDir(path)})" ] || echo declared
done`;
}

export function filePresence(path: string, declared: readonly Subject[]): Probe<Presence> {
  const otherDirs = declared.flatMap(({ path: other = path }) =>
    other !== path && baseName(other) === baseName(path) ? parentDir(other) : [],
  );
  const probe = withFindings(
    pathProbe({ path }),
    sh`path=${path}
[ -e "$path" ] || [ -h "$path" ] || exit
set -- ${otherDirs}
for dir; do [ "$(readlink -f "$dir")" != "$(readlink -f ${parentDir(path)})" ] || echo declared; done
${printIfKeysFile(path, declared)}
owner=$(dpkg-query -S "$path") || owner=$(rpm -qf --qf '%{NAME}:' "$path") || owner=$(ucfq -w "$path" | cut -d : -f 2)
[ -z "$owner" ] || printf 'package %s\n' "\${owner%%:*}"`,
  );
  return {
    script: probe.script,
    parse(out) {
      const state = probe.parse(out);
      const findings = findingsOf(state);
      if (!['file', 'symlink'].includes(state.type) || findings.includes('declared')) return gone;
      const [owner] = findingsAfter('package', findings);
      return present(owner && `it belongs to the package ${owner}, which may need it`);
    },
  };
}

export function judgeUser({ entry, login }: UserState): Presence {
  if (entry === undefined) return gone;
  if (login.user === entry.name) return present('this run logs in as this user');
  return present(entry.uid < firstRegularUid ? 'it is a system account, which a package may need' : undefined);
}

export function judgeMembership(
  state: UserState,
  { user, group = '' }: Details,
  declared: readonly Subject[],
): Presence {
  const isSame = ({ user: otherUser, group: other = '' }: Details): boolean =>
    otherUser === user && findGroup(state, other)?.gid === findGroup(state, group)?.gid;
  return detailsOfType('membership', declared).some(isSame) ? gone : present();
}

export function judgeKey({ entry, file }: KeysState, own: Details, declared: readonly Subject[]): Presence {
  const defaultPath = `${entry?.home}/.ssh/authorized_keys`;
  const locate = ({ user, fingerprint, path = defaultPath }: Details): string => [user, fingerprint, path].join(' ');
  if (detailsOfType('key', declared).some((other) => locate(other) === locate(own))) return gone;
  const { fingerprint, path = defaultPath } = own;
  if (declaresContent(declared, path)) return gone;
  const keys = (file.content?.toString() ?? '').split('\n').map(parsePublicKey);
  const comment = keys.find((key) => key?.fingerprint === fingerprint)?.comment ?? '';
  return present(comment === '' ? undefined : `its comment is ${JSON.stringify(comment)}`);
}

export function judgeFirewallRule(state: FirewallState, own: Details, declared: readonly Subject[]): Presence {
  if (!state.isReadable) return unknown;
  // ufw ignores the zone.
  const locate = ({
    port,
    from,
    firewall = selectFirewall(state, undefined) ?? '',
    zone = state.firewalld?.defaultZone ?? '',
  }: Details): string => [port, from, firewall, firewall === 'ufw' ? '' : zone].join(' ');
  return detailsOfType('firewallRule', declared).some((other) => locate(other) === locate(own)) ? gone : present();
}

export function servicePresence(
  remover: Resource<ServiceState>,
  user: string | undefined,
  declared: readonly Subject[],
): Probe<Presence> {
  const probe = presenceBy(remover, ({ id, load }) => {
    const primary = serviceSubject(id, user);
    if (load === noManager || declared.some(({ type, name }) => type === primary.type && name === primary.name))
      return gone;
    return present(/^sshd?\./.test(primary.name) ? 'SSH logins need it' : undefined);
  });
  // `konverge/testing` answers the probe of a service only if it knows the resource.
  return withQuery({ kind: 'parts', parts: [remover], marker: '' }, { ...probe, script: sh`(${probe.script})` });
}
