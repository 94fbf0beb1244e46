import { badInput } from '../../core/errors.ts';
import { type Script, sh } from '../../script/sh.ts';

/**
 * True when an installed or offered `version` is what the operator means by `pin`: the whole of it, the whole without
 * the epoch, or upstream's part alone: `1.29.6` is met by `1.29.6-1.1`, `1.29.6-150500.1.1` and `1.29.6+dfsg-2`, but
 * neither by `1.29.60-1` nor by the pre-release `1.29.6~rc1-1`. Source: deb-version(7), `[epoch:]upstream[-revision]`;
 * RPM's `[epoch:]version-release` has the same form.
 */
export function meetsPin(version: string, pin: string): boolean {
  const withoutEpoch = version.slice(version.indexOf(':') + 1);
  const dash = withoutEpoch.lastIndexOf('-');
  const upstream = dash === -1 ? withoutEpoch : withoutEpoch.slice(0, dash);
  return [version, withoutEpoch, upstream].includes(pin) || upstream.startsWith(`${pin}+`);
}

/** @throws BadInput on what neither dpkg nor RPM has as a version */
export function checkPin(pin: string): void {
  if (!/^[A-Za-z0-9][A-Za-z0-9.+~^_:-]*$/.test(pin))
    throw badInput(`not the version of a package: '${pin}'`, {
      fix: 'write it as the package manager prints it, such as 1.29.6-1.1',
    });
}

/**
 * Defines `newer A B`: A is a later version than B, by the word of dpkg or RPM itself (they differ about `~`, `^` and
 * letters). Needs $manager.
 */
const defineNewer: Script = sh`
newer() {
  case $manager in
    apt) dpkg --compare-versions "$1" gt "$2" ;;
    dnf) [ "$(/usr/bin/rpm --eval "%{lua:print(rpm.vercmp('$1', '$2'))}")" = 1 ] ;;
  esac
}`;

/**
 * Prints `newer NAME` for each of the `NAME<tab>VERSION…` in $rows that is later than `pin`; of what `pin` does not say
 * (epoch, revision) nothing is compared.
 */
export const newerThan = (pin: string): Script => sh`
${defineNewer}
printf '%s\n' "$rows" | while IFS="$(printf '\t')" read -r name version _; do
  ${pin.includes(':') ? sh`:` : sh`version=\${version#*:}`}
  ${pin.includes('-') ? sh`:` : sh`version=\${version%-*}`}
  if [ "$version" ] && [ "$version" != ${pin} ] && newer "$version" ${pin}; then echo "newer $name"; fi
done`;

/** Defines `newest_first ROWS`, which prints rows that end in `|VERSION` in RPM's own order. */
export const defineNewestFirst: Script = sh`
newest_first() {
  /usr/bin/rpm --eval "%{lua:
    local rows = {}
    for row in ([[$1]]):gmatch('%S+') do rows[#rows + 1] = row end
    local version = function(row) return row:match('[^|]+$') end
    table.sort(rows, function(a, b) return rpm.vercmp(version(a), version(b)) > 0 end)
    print(table.concat(rows, '\n'))}"
}`;
