// Builds the probes of earlier releases from a resource's arguments. They are only hashed, and never run. Do not edit them.

import type { AnyResource } from '../resources/contract.ts';
import { type Script, sh } from '../script/sh.ts';
import { digest, type FormerProbe } from './handler-keys.ts';
import { printUnstampedPeriod } from './unstamped-changes.ts';

const root = '/var/lib/konverge';
const userRoot = sh`"\${KONVERGE_USER_STATE:-/var/lib/konverge}"`;

const locate = (path: string): Script =>
  path.startsWith(`${root}/`) ? sh`${userRoot}${path.slice(root.length)}` : sh`${path}`;
const locateAll = (paths: readonly string[]): Script => paths.reduce((all, path) => sh`${all} ${locate(path)}`, sh``);

export const formerOnChangeProbe =
  (name: string, watched: readonly AnyResource[]): FormerProbe =>
  (release, listKeys) => {
    const keys = watched.flatMap((resource) => listKeys(resource, 'onChange', name));
    const paths = keys.flatMap((key) => [`${root}/changes/${key}`, `${root}/handlers/${digest(name, key)}`]);
    return sh`for path in ${release === '0.22' ? locateAll(paths) : paths}; do
  value=
  if [ -f "$path" ]; then read -r value <"$path"; fi
  echo "$value"
done`.text;
  };

interface FormerService {
  readonly id: string;
  readonly unit: string;
  readonly user: string | undefined;
  readonly dependencies: readonly {
    readonly resource: AnyResource;
    readonly files: { readonly paths: readonly string[] } | undefined;
  }[];
  readonly backupDirs: readonly string[];
  readonly markers: readonly string[];
}

export const formerServiceProbe =
  ({ id, unit, user, dependencies, backupDirs, markers }: FormerService): FormerProbe =>
  (release, listKeys) => {
    const isLast = release === '0.22';
    const record = `${root}/units/${unit}${user === undefined ? '' : `=${user}`}`;
    const watched = dependencies.flatMap(({ resource, files }) => {
      const stamps = listKeys(resource, 'service', id).map((key) => `${root}/changes/${key}`);
      return release === '0.6.1' && files !== undefined ? files.paths : [...(files?.paths ?? []), ...stamps];
    });
    const paths = [...new Set([record, ...watched, ...backupDirs, ...(isLast ? markers : [])])];
    const toWords = (list: readonly string[]): Script => (isLast && user !== undefined ? locateAll(list) : sh`${list}`);
    const period = paths.length > 1 ? printUnstampedPeriod : sh``;
    const extra = user === undefined ? period : sh`printf 'state=%s\n' ${userRoot}`;
    return sh`${user === undefined ? sh`` : userManager(user, isLast)}
export TZ=UTC
systemctl show --timestamp=us+utc -p Id,LoadState,ActiveState,SubState,UnitFileState,SourcePath,WantedBy,RequiredBy,InvocationID,ExecMainStartTimestamp,InactiveExitTimestamp -- ${unit} || exit
for path in ${toWords([record])}; do
  record= loaded=
  if [ -f "$path" ]; then { IFS= read -r record; IFS= read -r loaded; } <"$path" || :; fi 2>/dev/null
  printf 'record=%s %s\n' "$record" "$loaded"
done${isLast ? onNewLine(extra) : sh``}
stat -c 'at %n=%y' ${toWords(paths)} 2>/dev/null
exit 0`.text;
  };

const onNewLine = (script: Script): Script => sh`
${script}`;

const withoutRoot = sh`  if [ "\${KONVERGE_USER_STATE-}" ]; then XDG_RUNTIME_DIR=/run/user/$uid command systemctl --user "$@"; return; fi`;

const userManager = (user: string, isLast: boolean): Script => sh`
uid=$(id -u -- ${user} 2>/dev/null) gid=$(id -g -- ${user} 2>/dev/null)
systemctl() {${isLast ? onNewLine(withoutRoot) : sh``}
  env -i PATH="$PATH" TZ=UTC LC_ALL=C HOME="$(getent passwd "$uid" | cut -d : -f 6)" XDG_RUNTIME_DIR="/run/user/$uid" \
    /usr/bin/setpriv --reuid "$uid" --regid "$gid" --init-groups systemctl --user "$@"
}
journalctl() { command journalctl "_UID=$uid" -n 20 --no-pager; }
[ -e ${`/var/lib/systemd/linger/${user}`} ] && [ -S "/run/user/$uid/systemd/private" ] || { echo LoadState=no-manager; exit 0; }
`;

export const formerImageProbe = (name: string, namespace: string): string =>
  sh`
if [ ! -S /run/containerd/containerd.sock ]; then :
elif command -v ctr >/dev/null; then ctr --connect-timeout 5s -n ${namespace} images ls -q ${`name=="${name}"`} 2>/dev/null
elif [ ${namespace} = k8s.io ] && crictl --runtime-endpoint unix:///run/containerd/containerd.sock --image-endpoint unix:///run/containerd/containerd.sock inspecti ${name} >/dev/null 2>&1; then echo ${name}
fi
:`.text;
