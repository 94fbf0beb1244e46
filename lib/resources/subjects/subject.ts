// The subjects of the built-in resources. Hosts have records with these types, names and details, so they must not change.

import { posix } from 'node:path';
import type { Subject } from '../contract.ts';
import { isUnitName, parseUnitPath, unitDir, unitPath } from '../services/unit-name.ts';

type Details = Readonly<Record<string, string | undefined>>;

function toSubject(type: string, name: string, details: Details): Subject {
  const entries = Object.entries(details).flatMap(([key, value]) =>
    value === undefined ? [] : [[key, value] as const],
  );
  return entries.length === 0 ? { type, name } : { type, name, details: Object.fromEntries(entries) };
}

const suffix = (word: string, value: string | undefined): string => (value === undefined ? '' : ` ${word} ${value}`);

/** A file or symlink. A unit file or drop-in is a unit, whichever resource writes it. */
export function fileSubject(given: string): Subject {
  const path = posix.normalize(given);
  const unit = parseUnitPath(path);
  return { ...(unit ? toSubject('unit', posix.relative(unitDir, path), unit) : { type: 'file', name: path }), path };
}

/** A file with `replace: false`, whose content may belong to other resources. */
export function initialFileSubject(path: string): Subject {
  const subject = fileSubject(path);
  return { ...subject, details: { ...subject.details, content: 'initial' } };
}

/** Whether one of the subjects determines all that the file contains. */
export const declaresContent = (subjects: readonly Subject[], path: string): boolean =>
  subjects.some(
    ({ path: other, details: { content } = {} }) => other === posix.normalize(path) && content !== 'initial',
  );

export const userSubject = (name: string): Subject => ({ type: 'user', name });

export const membershipSubject = (user: string, group: string | number): Subject =>
  toSubject('membership', `${user} in ${group}`, { user, group: String(group) });

export const keySubject = (user: string, fingerprint: string, path: string | undefined): Subject =>
  toSubject('key', `${fingerprint} ${path === undefined ? `of ${user}` : `in ${posix.normalize(path)}`}`, {
    user,
    fingerprint,
    path,
  });

/** Custom markers identify a block, whatever its name. */
export const blockSubject = (path: string, name: string, [begin, end]: readonly string[] = []): Subject =>
  toSubject('block', `${posix.normalize(path)}: ${begin ?? name}`, { path, name, begin, end });

export function serviceSubject(given: string, user?: string): Subject {
  const unit = isUnitName(given) ? given : `${given}.service`;
  return toSubject('service', unit + suffix('of', user), { unit, user });
}

export const timerSubject = (name: string): Subject => ({ type: 'timer', name, path: unitPath(`${name}.timer`) });

export const cronJobSubject = (name: string, path: string): Subject => ({ type: 'cronJob', name, path });

export const firewallRuleSubject = (
  id: string,
  details: Readonly<Record<'port' | 'from' | 'zone' | 'firewall', string | undefined>>,
): Subject => toSubject('firewallRule', id, details);

export const mountSubject = (path: string): Subject => ({ type: 'mount', name: posix.normalize(path) });

export const packageRepoSubject = (name: string): Subject => ({ type: 'packageRepo', name });

/** The variables that select a container engine. All others are content of the project. */
export const engineVariable: RegExp =
  /^(DOCKER_(HOST|CONTEXT|CONFIG|CERT_PATH|TLS_VERIFY)|CONTAINER_HOST|CONTAINERS_\w*CONF|XDG_RUNTIME_DIR)$/;

export function composeSubject(
  project: string,
  {
    engine,
    user,
    env = {},
  }: { readonly engine?: string; readonly user?: string; readonly env?: Readonly<Record<string, string>> },
): Subject {
  const hasPassword = (url: string): boolean => /\/\/[^/]*:[^/]*@/.test(url);
  const variables = Object.entries(env).filter(([key, value]) => engineVariable.test(key) && !hasPassword(value));
  const name = project + suffix('of', user === 'root' ? undefined : user);
  return toSubject('compose', name, { project, engine, user, ...Object.fromEntries(variables) });
}
