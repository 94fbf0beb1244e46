// How to find and to remove a recorded subject, whose resource is no longer in the project.

import { inspect } from 'node:util';
import { z } from 'zod';
import { omitUndefined } from '../../core/objects.ts';
import { printableJson } from '../../core/terminal.ts';
import { authorizedKeysAbsent } from '../accounts/authorized-keys.ts';
import { membershipAbsent } from '../accounts/membership.ts';
import { composeAbsent } from '../compose/compose.ts';
import type { Probe, Subject } from '../contract.ts';
import { blockAbsent, readBlock } from '../files/block.ts';
import { absolutePath } from '../files/paths.ts';
import { firewallRuleAbsent } from '../firewall/firewall-rule.ts';
import { packageRepoAbsent } from '../packages/repo-absent.ts';
import { repoPaths } from '../packages/repo-definition.ts';
import { cronJobAbsent } from '../schedule/cron-job.ts';
import { timerAbsent } from '../schedule/timer.ts';
import { service } from '../services/service.ts';
import { unitAbsent } from '../services/unit-absent.ts';
import { unitPath } from '../services/unit-name.ts';
import { mountAbsent } from '../system/mount.ts';
import { checksumOfLines } from './checksums.ts';
import { findSubjectType, listRemovedBefore } from './custom-types.ts';
import {
  cronJobPresence,
  filePresence,
  gone,
  judgeFirewallRule,
  judgeKey,
  judgeMembership,
  mountPresence,
  type Presence,
  pathPresence,
  presenceBy,
  present,
  servicePresence,
  unknown,
  userExistence,
  userPresence,
  withChecksum,
} from './presence.ts';
import { isRemovalCall } from './stored-code.ts';
import { engineVariable } from './subject.ts';

interface Removal {
  readonly code: string | undefined;
  readonly probe: Probe<Presence> | undefined;
}

type Describe = (subject: Subject, declared: readonly Subject[]) => Removal;

/** Formats a call on one line, without empty options. */
function call(factory: string, ...values: readonly unknown[]): string {
  const texts = values.map((value) =>
    inspect(value, { breakLength: Number.POSITIVE_INFINITY, maxStringLength: null, compact: true, colors: false }),
  );
  return `${factory}(${texts.filter((text) => text !== '{}').join(', ')})`;
}

const engineName = z.enum(['docker', 'podman']).optional();
const firewallName = z.enum(['ufw', 'firewalld']).optional();

/**
 * In the order of removal: what runs comes before the files, accounts and mounts that it uses. Each creates the resource
 * that its code calls, and so throws for arguments that this resource rejects.
 */
const builtInTypes: ReadonlyMap<string, Describe> = new Map(
  Object.entries<Describe>({
    key({ details = {} }, declared) {
      const { user = '', fingerprint = '', path } = details;
      const values = [user, [fingerprint], omitUndefined({ path })] as const;
      const probe = presenceBy(authorizedKeysAbsent(...values), (state) => judgeKey(state, details, declared));
      return { code: call('authorizedKeysAbsent', ...values), probe };
    },
    membership({ details = {} }, declared) {
      const { user = '', group = '' } = details;
      const probe = presenceBy(membershipAbsent(user, group), (state) => judgeMembership(state, details, declared));
      return { code: call('membershipAbsent', user, group), probe };
    },
    firewallRule({ details = {} }, declared) {
      const { port = '', from, zone, firewall } = details;
      const options = omitUndefined({ from, zone, firewall: firewallName.parse(firewall) });
      const probe = presenceBy(firewallRuleAbsent(port, options), (state) =>
        judgeFirewallRule(state, details, declared),
      );
      return { code: call('firewallRuleAbsent', port, options), probe };
    },
    cronJob: ({ name, path = '' }) => ({
      code: call('cronJobAbsent', cronJobAbsent(name).id),
      probe: cronJobPresence(name, path),
    }),
    timer({ name, path = '' }, declared) {
      const keepsService = declared.some((other) => other.path === unitPath(`${name}.service`));
      const { id } = timerAbsent(name);
      const code = keepsService ? call('unitAbsent', `${id}.timer`) : call('timerAbsent', id);
      return { code, probe: pathPresence(path) };
    },
    compose({ details = {} }) {
      const { project = '', engine, user } = details;
      const env = Object.fromEntries(Object.entries(details).filter(([key]) => engineVariable.test(key)));
      const options = omitUndefined({
        engine: engineName.parse(engine),
        user,
        env: Object.keys(env).length === 0 ? undefined : env,
      });
      const probe = presenceBy(composeAbsent(project, options), ({ isReachable }) =>
        isReachable ? present() : unknown,
      );
      return { code: call('composeAbsent', project, options), probe };
    },
    service({ details = {} }, declared) {
      const { unit = '', user } = details;
      const options = { enabled: false, running: false, ...omitUndefined({ user }) };
      return { code: call('service', unit, options), probe: servicePresence(service(unit, options), user, declared) };
    },
    unit({ details = {} }) {
      const { unit = '', dropIn } = details;
      const options = omitUndefined({ dropIn });
      return { code: call('unitAbsent', unit, options), probe: presenceBy(unitAbsent(unit, options)) };
    },
    block({ details = {} }) {
      const { path = '', name = '', begin, end = '' } = details;
      const options = begin === undefined ? {} : { marker: [begin, end] as const };
      // A block of this name with the default markers is another subject.
      const probe = presenceBy(blockAbsent(path, begin ?? name, options), (state) => ({
        ...present(),
        checksum: checksumOfLines(readBlock(state, begin ?? name, options.marker)),
      }));
      return { code: call('blockAbsent', path, begin ?? name, options), probe };
    },
    file: ({ name }, declared) => ({
      code: call('absent', name),
      probe: filePresence(absolutePath('file', name), declared),
    }),
    packageRepo: ({ name }) => ({
      code: call('packageRepoAbsent', packageRepoAbsent(name).id),
      probe: pathPresence(...Object.values(repoPaths(name)).map(({ path }) => path)),
    }),
    user: ({ name }) => ({ code: call('userAbsent', name), probe: userPresence(name) }),
    mount: ({ name }) => ({ code: call('mountAbsent', name), probe: mountPresence(mountAbsent(name), name) }),
  }),
);

export const recordedTypes: readonly string[] = [...builtInTypes.keys()];

/** Its code may be anything, which `cautionFor` checks. */
const describeCustom: Describe = (subject, declared) => {
  const { removal = '', path } = subject;
  const { exists, manualRemoval } = findSubjectType(subject.type) ?? {};
  const code = removal === '' || (manualRemoval !== undefined && !isRemovalCall(removal)) ? undefined : removal;
  const probe = attempt(() => exists?.(subject, declared));
  if (probe !== undefined) return { code, probe: toPresenceProbe(probe) };
  return { code, probe: path === undefined ? undefined : pathPresence(path) };
};

const toPresenceProbe = (probe: Probe<boolean | undefined>): Probe<Presence> => ({
  script: probe.script,
  parse(out) {
    const exists = probe.parse(out);
    if (exists === undefined) return unknown;
    return exists ? present() : gone;
  },
});

/** A subject comes from a record on the host, which may hold anything. */
function attempt<T>(describeSubject: () => T): T | undefined {
  try {
    return describeSubject();
  } catch {
    return undefined;
  }
}

/** A subject with its own `removal` is a custom one, even if a built-in type has the same name. */
function describe(subject: Subject, declared: readonly Subject[]): Removal {
  const builtIn = subject.removal === undefined ? builtInTypes.get(subject.type) : undefined;
  return attempt(() => (builtIn ?? describeCustom)(subject, declared)) ?? { code: undefined, probe: undefined };
}

/** Returns undefined if the subject cannot be probed: it is invalid, or has a custom type with neither a probe nor a path. */
export function presenceProbe(subject: Subject, declared: readonly Subject[] = []): Probe<Presence> | undefined {
  const { probe } = describe(subject, declared);
  return probe === undefined || subject.path === undefined ? probe : withChecksum(probe, subject);
}

/** Returns the resource that removes the subject, as code: `userAbsent('ada')`. */
export function removalCode(subject: Subject, declared: readonly Subject[]): string | undefined {
  const { code } = describe(subject, declared);
  // The output drops what a terminal interprets, which would leave the name of something else.
  return code && printableJson(code);
}

/** Returns how to remove a subject that has no code. */
export const manualRemovalOf = (subject: Subject): string | undefined =>
  attempt(() => findSubjectType(subject.type)?.manualRemoval?.(subject));

export const belongsTo = (subject: Subject, other: Subject): boolean =>
  attempt(() => findSubjectType(subject.type)?.belongsTo?.(subject, other)) === true;

/** Like `presenceProbe`, but it only tells whether the subject exists. */
export function existenceProbe(subject: Subject): Probe<Presence> | undefined {
  const { type, name, path, removal } = subject;
  if (path !== undefined) return describe({ ...subject, removal: '' }, []).probe;

  const { probe } = describe(subject, []);
  if (probe === undefined || removal !== undefined) return probe;
  if (type === 'user') return userExistence(name);
  // The removal of a repository also deletes its key, which other sources may have used before.
  if (type === 'packageRepo')
    return pathPresence(...Object.values(repoPaths(name)).flatMap((own) => [own.path, own.keyPath]));
  return probe;
}

/** Sorts subjects so that their removals work in one `ensure` call. Custom types come first, and inner mounts before outer ones. */
export function inRemovalOrder<T>(items: readonly T[], toSubject: (item: T) => Subject): readonly T[] {
  const compare = (a: Subject, b: Subject): number =>
    recordedTypes.indexOf(a.type) - recordedTypes.indexOf(b.type) ||
    listRemovedBefore(a.type).length - listRemovedBefore(b.type).length ||
    a.name.localeCompare(b.name, 'en') * (a.type === 'mount' ? -1 : 1);
  return items.toSorted((a, b) => compare(toSubject(a), toSubject(b)));
}
