import { command, type Resource, type Script, sh } from '../../lib/index.ts';
import { adminConf } from '../paths.ts';

/**
 * Copies admin.conf to the user's ~/.kube/config with mode 0600, keeping a backup of a different existing file. The
 * files are compared on the host, so their content never leaves it.
 */
export function userKubeconfig(user: string): Resource<unknown> {
  const copy = command(`~${user}/.kube/config`, {
    changes: [{ path: `copy ${adminConf} (mode 0600, owner ${user})` }],
    unless: hasAdminConf(user),
    run: copyAdminConf(user),
  });
  return { ...copy, traits: { inputs: [adminConf] } };
}

/** Removes the user's ~/.kube/config and its backups, as far as they are copies of admin.conf. */
export const userKubeconfigAbsent = (user: string): Resource<unknown> =>
  command(`~${user}/.kube/config`, {
    what: `remove the copy of ${adminConf}`,
    unless: forEachCopy(user, sh`exit 1`),
    run: forEachCopy(user, sh`runuser -u ${user} -- rm "$f" || exit`),
  });

/** Runs `action` with each copy in `$f`. A copy from before a renewal has another certificate, which is still valid. */
const forEachCopy = (user: string, action: Script): Script => sh`home=$(getent passwd ${user} | cut -d: -f6)
if [ -z "$home" ] || [ ! -f ${adminConf} ]; then exit 0; fi
digest() { sed 's/^\( *client-[a-z]*-data:\).*/\1/' "$1" | sha256sum; }
for f in "$home"/.kube/config "$home"/.kube/config.*Z~; do
  if [ -f "$f" ] && [ "$(stat -c %U "$f")" = ${user} ] && [ "$(digest "$f")" = "$(digest ${adminConf})" ]; then ${action}; fi
done`;

export const hasAdminConf = (
  user: string,
): Script => sh`home=$(getent passwd ${user} | cut -d: -f6) && f=$home/.kube/config
[ -n "$home" ] && [ -f "$f" ] && [ "$(stat -c '%a %U' "$f")" = '600 ${user}' ] || exit 1
[ "$(sha256sum <"$f")" = "$(sha256sum <${adminConf})" ]`;

// Runs as the user: a symlink in the user's directory could otherwise redirect a write by root.
export function copyAdminConf(user: string): Script {
  const copy = sh`set -eu
umask 077
d=$HOME/.kube f=$HOME/.kube/config
mkdir -p "$d"
new=$(mktemp "$d/.config.XXXXXX")
trap 'rm -f "$new"' EXIT
cat >"$new"
[ ! -f "$f" ] || cmp -s "$f" "$new" || cp -p "$f" "$f.$(date -u +%Y%m%dT%H%M%SZ)~"
mv -fT "$new" "$f"
chmod 600 "$f"`;
  return sh`[ -f ${adminConf} ] || { echo "${adminConf} does not exist: this host has not joined the cluster" >&2; exit 1; }
home=$(getent passwd ${user} | cut -d: -f6) || :
[ -n "$home" ] || { echo "user ${user} does not exist on this host" >&2; exit 1; }
if [ "$(id -u ${user})" = 0 ]; then HOME=$home sh -c ${copy.text} <${adminConf}
else HOME=$home runuser -u ${user} -- sh -c ${copy.text} <${adminConf}; fi`;
}
