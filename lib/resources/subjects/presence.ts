// Probes that tell whether a recorded subject is still on the host. `declared` lists the subjects that the project has
// now, because only the host knows that two names, such as a group and its gid, mean the same thing.

import type { Fault } from '../../core/faults.ts';
import { omitUndefined } from '../../core/objects.ts';
import { type Script, sh } from '../../script/sh.ts';
import { getent } from '../accounts/entries.ts';
import { findUser } from '../accounts/existence.ts';
import { printGroupFiles } from '../accounts/group-files.ts';
import { type KeysState, listKeysInFile } from '../accounts/keys-probe.ts';
import type { Login } from '../accounts/login.ts';
import type { PublicKey } from '../accounts/public-keys.ts';
import { removalQuery, takesGroup, userAbsent } from '../accounts/user-absent.ts';
import { findGroup, firstRegularUid, type UserState } from '../accounts/user-plan.ts';
import { userProbe } from '../accounts/user-probe.ts';
import { combine } from '../combine.ts';
import type { AnyResource, Probe, Resource, Subject } from '../contract.ts';
import { absent } from '../files/absent.ts';
import { pathProbe } from '../files/path-probe.ts';
import { baseName, parentDir } from '../files/paths.ts';
import { findingsAfter, findingsOf, withFindings } from '../findings.ts';
import { findWiderRuleFault, toRecordedRule } from '../firewall/leftover-rule.ts';
import { appliesToLogin } from '../firewall/rule.ts';
import { type FirewallState, select as selectFirewall } from '../firewall/state.ts';
import { withQuery } from '../query.ts';
import { ansibleJobAbsent } from '../schedule/ansible-job.ts';
import type { ServiceState } from '../services/service-probe.ts';
import { noManager } from '../services/user-manager.ts';
import type { MountState } from '../system/mount-apply.ts';
import { unitCaution } from './cautions.ts';
import { parseChecksum, printChecksums } from './checksums.ts';
import { declaresContent, serviceSubject } from './subject.ts';

export interface Presence {
  /** `unknown` if the host cannot tell, as with a container engine that is down. */
  readonly state: 'present' | 'absent' | 'unknown';
  /** Why its removal may do harm. */
  readonly caution?: string;
  /** Helps the operator to recognize it. */
  readonly remark?: string;
  /** That of its content, in the form of `declaredChecksum`. */
  readonly checksum?: string;
  /** For a user: set if its removal takes the group of its name, or if a missing user has such a group already. */
  readonly hasGroup?: true;
  /** Set if it defeats something that is declared now. */
  readonly fault?: Fault;
}

export const gone: Presence = { state: 'absent' };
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

/** Adds the checksum of the subject's files. */
export function withChecksum(probe: Probe<Presence>, subject: Subject): Probe<Presence> {
  const extended = withFindings(probe, printChecksums(subject));
  return {
    script: extended.script,
    parse(out) {
      const state = extended.parse(out);
      const { caution, remark } = state;
      const checksum = state.state === 'present' ? parseChecksum(findingsOf(state)) : undefined;
      return { state: state.state, ...omitUndefined({ caution, remark, checksum }) };
    },
  };
}

/** `cronJobAbsent` also removes Ansible's job of that name from root's crontab. */
export function cronJobPresence(name: string, path: string): Probe<Presence> {
  const table = absent(path);
  const otherJob = ansibleJobAbsent(`cronJob ${name}`, { name, user: 'root' });
  const remover = combine('cronJob', name, [{ resource: table }, { resource: otherJob }]);
  const prior = { changed: () => false };
  const isPending = (part: AnyResource, state: unknown): boolean => part.diff(state, prior).length > 0;

  return presenceBy(remover, ([tableState, jobState]) => {
    if (!isPending(table, tableState)) return gone;
    return present(
      isPending(otherJob, jobState) ? "its removal also deletes Ansible's job in root's crontab" : undefined,
    );
  });
}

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

/** These can name any file: a login shell, a list of certificate authorities, or a program that looks up keys. */
const loginSettings = ['/etc/passwd', '/etc/pam.d', '/etc/ssh/sshd_config', '/etc/ssh/sshd_config.d'];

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
! grep -rqswF -- "$path" ${loginSettings} || echo login
owner=$(dpkg-query -S "$path") || owner=$(rpm -qf --qf '%{NAME}:' "$path") || owner=$(ucfq -w "$path" | cut -d : -f 2)
[ -z "$owner" ] || printf 'package %s\n' "\${owner%%:*}"`,
  );

  return {
    script: probe.script,
    parse(out) {
      const state = probe.parse(out);
      const findings = findingsOf(state);
      if (!['file', 'symlink'].includes(state.type) || findings.includes('declared')) return gone;
      if (findings.includes('login')) return present('the settings for logins name it');
      const [owner] = findingsAfter('package', findings);
      return present(owner && `it belongs to the package ${owner}, which may need it`);
    },
  };
}

export function userPresence(name: string): Probe<Presence> {
  const remover = userAbsent(name);
  const query = removalQuery(name);
  const probe = userProbe({ ...query, tables: [...(query.tables ?? []), printGroupFiles] });

  return presenceBy({ ...remover, probe }, (state) => ({
    ...judgeUser(state),
    ...(takesGroup(state) && { hasGroup: true }),
  }));
}

function judgeUser(state: UserState): Presence {
  const { entry, login } = state;
  if (entry === undefined) return gone;
  if (login.user === entry.name) return present('this run logs in as this user');
  if (entry.uid < firstRegularUid) return present('it is a system account, which a package may need');

  const [path] = findingsAfter('group-file', findingsOf(state));
  return present(path && `its removal also deletes the group ${entry.name}, which owns ${path}`);
}

/** Tells whether the user exists, and otherwise whether the group of its name does. */
export function userExistence(name: string): Probe<Presence> {
  const probe = userProbe({ name, groups: [name] });
  return { script: probe.script, parse: (out) => findUser(probe.parse(out), name) };
}

export function judgeMembership(
  state: UserState,
  { user, group = '' }: Details,
  declared: readonly Subject[],
): Presence {
  const isSame = ({ user: otherUser, group: other = '' }: Details): boolean =>
    otherUser === user && findGroup(state, other)?.gid === findGroup(state, group)?.gid;
  if (detailsOfType('membership', declared).some(isSame)) return gone;
  return present(state.login.user === user ? 'this run logs in as this user, who may need the group' : undefined);
}

export function judgeKey(state: KeysState, own: Details, declared: readonly Subject[]): Presence {
  const defaultPath = `${state.entry?.home}/.ssh/authorized_keys`;
  const locate = ({ user, fingerprint, path = defaultPath }: Details): string => [user, fingerprint, path].join(' ');
  if (detailsOfType('key', declared).some((other) => locate(other) === locate(own))) return gone;
  const { user, fingerprint, path = defaultPath } = own;
  if (declaresContent(declared, path)) return gone;

  const key = listKeysInFile(state).find((each) => each.fingerprint === fingerprint);
  if (key === undefined) return gone;
  if (mayAdmit(key, own, state.login)) return present('this run may log in with it');
  if (detailsOfType('key', declared).some((other) => other['user'] === user && other['fingerprint'] === fingerprint))
    return present('it is declared for another file, and stays there only if that declaration comes first');
  return key.comment ? { ...present(), remark: `its comment is ${JSON.stringify(key.comment)}` } : present();
}

/** Users may share a file with a `path`. A certificate is accepted through the line of its authority. */
function mayAdmit({ fingerprint, options }: PublicKey, { user, path }: Details, login: Login): boolean {
  if (login.user !== user) return path !== undefined && login.keys.includes(fingerprint);
  return login.keys.length === 0 || login.keys.includes(fingerprint) || /cert-authority/i.test(options);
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
  if (detailsOfType('firewallRule', declared).some((other) => locate(other) === locate(own))) return gone;

  const isForLogin = state.login && appliesToLogin(toRecordedRule(own), state.login);
  return {
    ...present(isForLogin ? 'it applies to the SSH connection of this run' : undefined),
    ...omitUndefined({ fault: findWiderRuleFault(state, own, detailsOfType('firewallRule', declared)) }),
  };
}

/** A file system that does not answer counts as one with files. */
export function mountPresence(remover: Resource<MountState>, path: string): Probe<Presence> {
  const probe = withFindings(
    remover.probe,
    sh`{ timeout 5 ls -A ${path} || echo unknown; } | grep -qvxF lost+found && echo files`,
  );
  return presenceBy({ ...remover, probe }, (state) =>
    present(state.live !== undefined && findingsOf(state).includes('files') ? 'it holds files' : undefined),
  );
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
    return present(unitCaution(id));
  });
  // `konverge/testing` answers the probe of a service only if it knows the resource.
  return withQuery({ kind: 'parts', parts: [remover], marker: '' }, { ...probe, script: sh`(${probe.script})` });
}
