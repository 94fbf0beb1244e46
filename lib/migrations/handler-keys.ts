// Releases up to 0.22 also named the stamp of a resource with a free id by the text of its probe. Handlers still read that
// stamp. Since 0.13, it adds something only if two roles share an id, so only the names that follow from a user's own
// text are restored here. These scripts are hashed and never run. Do not edit them, and add none when a probe changes.

import { hash } from 'node:crypto';
import { type Script, sh } from '../script/sh.ts';

interface ProbedResource {
  readonly kind: string;
  readonly id: string;
  readonly probe: { readonly script: Script; readonly key?: string };
}

/** If the probe has changed since, no host has a stamp of this name. */
export const formerStampKey = ({ kind, id, probe }: ProbedResource): string =>
  hash('sha256', [kind, id, probe.key ?? probe.script.text].join('\0')).slice(0, 32);

/** Returns the probe that a command with this `unless` had. */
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
