// Releases up to 0.22 also named the stamp of a resource with a free id by the text of its probe, and the earliest
// only so. Handlers still read these stamps. The scripts here are hashed and never run. Do not edit them.

import { hash } from 'node:crypto';
import { memoizeWeakly } from '../core/memoize.ts';
import type { AnyResource, Probe } from '../resources/contract.ts';
import { type Script, sh } from '../script/sh.ts';
import { type FormerRelease, formerReleases, restoreText } from './former-texts.ts';

/** Lists the stamps of a watched resource that the probe of this handler named in the same release. */
type ListKeys = (watched: AnyResource, handlerKind: string, handlerId: string) => readonly string[];

/** Builds the text that a probe had. It is called only if a handler watches the resource. */
export type FormerProbe = (release: FormerRelease, listKeys: ListKeys) => string;

/** A copy of a probe keeps this key. */
const formerKey = Symbol('former probe');

type ProbeWithFormer = Probe<unknown> & { readonly [formerKey]?: FormerProbe };

/** Returns the field of a probe whose earlier text does not follow from today's. */
export const formerly = (build: FormerProbe): { readonly [formerKey]: FormerProbe } => ({ [formerKey]: build });

export const digest = (...parts: readonly string[]): string => hash('sha256', parts.join('\0')).slice(0, 32);

/** The name for a probe without a built-in part, which was the same in all releases. */
export const formerStampKey = ({ kind, id, probe }: AnyResource): string =>
  digest(kind, id, probe.key ?? probe.script.text);

type HasFreeId = (resource: AnyResource) => boolean;

/** Lists the names that the stamp of a resource with a free id had, from the newest. */
export const listFormerStampKeys = (resource: AnyResource, hasFreeId: HasFreeId): readonly string[] => [
  ...new Set(formerReleases.map((release) => keyIn(release, resource, hasFreeId))),
];

/** The name that the last of those releases gave it. */
export const lastStampKey = (resource: AnyResource, hasFreeId: HasFreeId): string =>
  keyIn(formerReleases[0], resource, hasFreeId);

/** Handlers can watch handlers, so one resource is asked many times. */
const keysOf = memoizeWeakly((_resource: AnyResource) => new Map<FormerRelease, string>());

function keyIn(release: FormerRelease, resource: AnyResource, hasFreeId: HasFreeId): string {
  const probe: ProbeWithFormer = resource.probe;
  const listKeys: ListKeys = (watched, ...handler) => {
    if (!hasFreeId(watched)) return [digest(watched.kind, watched.id, '')];
    if (release !== '0.22') return [keyIn(release, watched, hasFreeId)];
    return [digest(watched.kind, watched.id, ...handler), ...listFormerStampKeys(watched, hasFreeId)];
  };
  return keysOf(resource).getOrInsertComputed(release, () => {
    const text = probe[formerKey]?.(release, listKeys) ?? probe.key ?? probe.script.text;
    return digest(resource.kind, resource.id, restoreText(text, release));
  });
}

/** Returns the probe that a command with this `unless`, or a wait for it, had. */
export const formerUnlessProbe = (check: Script): string =>
  sh`if ( ${check}
) >/dev/null 2>&1 </dev/null; then echo yes; else echo no; fi`.text;

/** Returns the `unless` of a command with `user`, as that probe contained it. */
export const formerUserCheck = (user: string, script: Script): Script => sh`(
entry=$(getent passwd -- ${user}) || { printf 'user %s does not exist\n' ${user} >&2; exit 1; }
IFS=: read -r USER _ uid gid _ HOME SHELL <<END
$entry
END
LOGNAME=$USER; export USER LOGNAME HOME SHELL
unset SUDO_USER SUDO_UID SUDO_GID SUDO_COMMAND SSH_AUTH_SOCK XDG_RUNTIME_DIR DBUS_SESSION_BUS_ADDRESS MAIL
exec /usr/bin/setpriv --reuid "$uid" --regid "$gid" --init-groups sh -c ${` ${script.text}`}
)`;
