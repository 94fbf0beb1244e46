import { type Script, sh } from '../script/sh.ts';

/** Hosts store the handler state of a command with `user` under this text, which earlier releases ran. */
export const userCheckKey = (user: string, script: Script): Script => sh`(
entry=$(getent passwd -- ${user}) || { printf 'user %s does not exist\n' ${user} >&2; exit 1; }
IFS=: read -r USER _ uid gid _ HOME SHELL <<END
$entry
END
LOGNAME=$USER; export USER LOGNAME HOME SHELL
unset SUDO_USER SUDO_UID SUDO_GID SUDO_COMMAND SSH_AUTH_SOCK XDG_RUNTIME_DIR DBUS_SESSION_BUS_ADDRESS MAIL
exec /usr/bin/setpriv --reuid "$uid" --regid "$gid" --init-groups sh -c ${` ${script.text}`}
)`;
