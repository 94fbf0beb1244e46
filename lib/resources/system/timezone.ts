import { badInput } from '../../core/errors.ts';
import { suggestTimeZone } from '../../schema/time-zones.ts';
import { sh } from '../../script/sh.ts';
import type { Change, Resource, Writer } from '../contract.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { atomicWrite } from '../files/atomic-write.ts';

export interface TimezoneState {
  /** what /etc/localtime leads to, below zoneinfo/: `Asia/Shanghai`; empty = no link, or elsewhere */
  readonly link: string;
  /** /etc/timezone, where it is in use (Debian, but since 13 only where it was before); its readers are not told by the link */
  readonly named: string | undefined;
}

/**
 * Afterwards /etc/localtime leads to this zone (localtime(5)), and /etc/timezone names it where that file is in use.
 * @throws BadInput for what is no name of a zone, and for one that tzdata spells otherwise (`Asia/shanghai`)
 */
export function timezone(name: string): Resource<TimezoneState> {
  if (!/^[A-Za-z0-9_+-]+(\/[A-Za-z0-9_+-]+)*$/.test(name))
    throw badInput(`not the name of a time zone: ${name}`, {
      fix: 'write it as in Europe/Berlin',
    });
  const right = suggestTimeZone(name);
  if (right !== undefined) throw badInput(`there is no time zone ${name}`, { fix: `it is spelt ${right}` });
  return {
    kind: 'timezone',
    id: name,
    probe: {
      script: sh`
readlink /etc/localtime || echo
if [ -e /etc/timezone ] || grep -qsv '^1[3-9]' /etc/debian_version; then echo debian; fi
if [ -f /etc/timezone ] && { read -r zone || [ "$zone" ]; } </etc/timezone; then printf '%s\n' "$zone"; fi
exit 0`,
      parse: parseTimezone,
    },
    diff: (state) => changesTo(name, state),
    apply: (host, state) => setTimezone(host, name, state),
    evidence: { paths: ['/etc/localtime'], digest: name },
  };
}

function parseTimezone(out: Buffer): TimezoneState {
  const [target = '', debian, named = ''] = out.toString().split('\n');
  return {
    link: /\/zoneinfo\/(.+)$/.exec(target)?.[1] ?? '',
    named: debian === 'debian' ? named.trim() : undefined,
  };
}

function changesTo(name: string, { link, named }: TimezoneState): readonly Change[] {
  const changes: Change[] = [];
  if (link !== name) changes.push({ path: '/etc/localtime', from: link || undefined, to: name });
  if (named !== undefined && named !== name)
    changes.push({ path: '/etc/timezone', from: named || undefined, to: name });
  return changes;
}

async function setTimezone(host: Writer, name: string, { named }: TimezoneState): Promise<void> {
  const zone = `/usr/share/zoneinfo/${name}`;
  // ln -sf would unlink first; a rename leaves no moment without a time zone. Not all that lies there is a zone: tzfile(5).
  const script = sh`
if [ "$(head -c 4 ${zone} 2>/dev/null)" != TZif ]; then
  (cd /usr/share/zoneinfo 2>/dev/null && find . ! -type d) | grep -ixF ${`./${name}`} | sed 's/^../there is /' >&2
  exit 66
fi
trap 'rm -f /etc/.localtime.konverge' EXIT
ln -sfn ${`..${zone}`} /etc/.localtime.konverge && mv -fT /etc/.localtime.konverge /etc/localtime || exit 71`;
  await runWithExitCodes(host, script, stagesOf(name, zone), { what: `time zone ${name}` });
  if (named !== undefined && named !== name) {
    await atomicWrite(host, '/etc/timezone', { content: `${name}\n`, mode: 0o644, owner: 'root', group: 'root' });
  }
}

const stagesOf = (name: string, zone: string): ExitCodeErrors => ({
  66: {
    message: `the host does not know the time zone ${name}: there is no ${zone}`,
    fix: 'install tzdata, or correct the name: capitals count (timedatectl list-timezones)',
    touched: false,
  },
  71: { message: '/etc/localtime cannot be replaced by a link; it is as it was', touched: false },
});
