import { badInput } from '../../core/errors.ts';
import { fault } from '../../core/faults.ts';
import { suggestTimeZone } from '../../schema/time-zones.ts';
import { sh } from '../../script/sh.ts';
import type { Resource, Writer } from '../contract.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { atomicWrite } from '../files/atomic-write.ts';
import { withFindings } from '../findings.ts';
import { onlyRootCan } from '../needs-root.ts';

export interface TimezoneState {
  /** The zone that /etc/localtime links to, such as `Asia/Shanghai`. Empty if it is not a symlink into zoneinfo/. */
  readonly link: string;
  /**
   * The content of /etc/timezone, or undefined if the host does not use it. Debian does, but since 13 only if the file
   * already existed. Programs that read it ignore the symlink.
   */
  readonly timezoneFile: string | undefined;
}

/**
 * Links /etc/localtime to the zone (localtime(5)), and writes /etc/timezone if the host uses it.
 * @throws BadInput for an invalid zone name, or one that tzdata spells differently (`Asia/shanghai`)
 * @example
 * ```ts
 * await ensure(timezone('Europe/Berlin'));
 * ```
 */
export function timezone(name: string): Resource<TimezoneState> {
  if (!/^[A-Za-z0-9_+-]+(\/[A-Za-z0-9_+-]+)*$/.test(name))
    throw badInput(`${name} is not a valid time zone name`, { fix: 'use a name such as Europe/Berlin' });
  const suggestion = suggestTimeZone(name);
  if (suggestion !== undefined) throw badInput(`unknown time zone ${name}`, { fix: `use ${suggestion}` });
  return {
    kind: 'timezone',
    id: name,
    needsRoot: onlyRootCan('set the time zone'),
    probe: withFindings(
      { script: printZone, parse: parseTimezone },
      sh`[ -e /etc/localtime ] || echo missing`,
      (found) =>
        // Without its file, the zone is UTC.
        (/^(Etc\/)?UTC$/.test(name) ? [] : found).map(() =>
          fault('timezone-missing', {
            message: `the host uses UTC, because the zone ${name} is not installed`,
            fix: "install it with pkg('tzdata'), or tzdata-legacy for an old name",
          }),
        ),
    ),
    diff: ({ link, timezoneFile = name }) => [
      ...(link === name ? [] : [{ path: '/etc/localtime', from: link || undefined, to: name }]),
      ...(timezoneFile === name ? [] : [{ path: '/etc/timezone', from: timezoneFile || undefined, to: name }]),
    ],
    apply: (host, state) => setTimezone(host, name, state),
    evidence: { paths: ['/etc/localtime'], digest: name },
    manages: { timezone: name },
  };
}

const printZone = sh`
readlink /etc/localtime || echo
if [ -e /etc/timezone ] || grep -qsv '^1[3-9]' /etc/debian_version; then echo debian; fi
if [ -f /etc/timezone ] && { read -r zone || [ "$zone" ]; } </etc/timezone; then printf '%s\n' "$zone"; fi
exit 0`;

function parseTimezone(out: Buffer): TimezoneState {
  const [target = '', debian, timezoneFile = ''] = out.toString().split('\n');
  return {
    link: /\/zoneinfo\/(.+)$/.exec(target)?.[1] ?? '',
    timezoneFile: debian === 'debian' ? timezoneFile.trim() : undefined,
  };
}

async function setTimezone(host: Writer, name: string, { timezoneFile }: TimezoneState): Promise<void> {
  const zone = `/usr/share/zoneinfo/${name}`;
  // Not every file in zoneinfo is a zone (tzfile(5)). The link is renamed into place, because ln -sf would briefly
  // leave the host without a time zone.
  const script = sh`
if [ "$(head -c 4 ${zone} 2>/dev/null)" != TZif ]; then
  (cd /usr/share/zoneinfo 2>/dev/null && find . ! -type d) | grep -ixF ${`./${name}`} | sed 's/^../did you mean /' >&2
  exit 66
fi
trap 'rm -f /etc/.localtime.konverge' EXIT
ln -sfn ${`..${zone}`} /etc/.localtime.konverge && mv -fT /etc/.localtime.konverge /etc/localtime || exit 71`;
  await runWithExitCodes(host, script, exitCodeErrors(name, zone), { what: `set time zone ${name}` });
  if (timezoneFile !== undefined && timezoneFile !== name) {
    await atomicWrite(host, '/etc/timezone', { content: `${name}\n`, mode: 0o644, owner: 'root', group: 'root' });
  }
}

const exitCodeErrors = (name: string, zone: string): ExitCodeErrors => ({
  66: {
    message: `time zone ${name} is not installed: ${zone} is missing`,
    fix: 'install tzdata (tzdata-legacy for an old name), or correct the case-sensitive name (timedatectl list-timezones)',
    touched: false,
  },
  71: { message: 'cannot replace /etc/localtime with a symlink; it is unchanged', touched: false },
});
