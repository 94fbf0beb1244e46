import { showingSetting } from '../../kube/host/replacement.ts';
import {
  type AnyResource,
  acceptNotes,
  type Context,
  defineRole,
  file,
  type Probe,
  pkg,
  type Script,
  service,
  sh,
  takeover,
  timezone,
  unit,
  waitFor,
} from '../../lib/index.ts';
import { named, withQuery } from '../../lib/internal.ts';
import { paths } from './paths.ts';
import { type ChronyVars, chronyVars, hasSources } from './vars.ts';

/** Makes chrony the only time daemon, configures its sources and sets the time zone. */
export const chrony = defineRole({
  name: 'chrony',
  dir: import.meta.dirname,
  vars: chronyVars,
  async run(context, vars) {
    const { facts, ensure, read } = context;
    const otherDaemon = hasSources(vars) ? undefined : await read(otherDaemonProbe);
    if (otherDaemon !== undefined) return keepDaemon(context, vars, otherDaemon);
    const os = paths[facts.os.family];
    const conf = hasSources(vars) ? [configFile(context, vars)] : [];
    const containerDropIn = unit(os.unit, { dropIn: 'konverge-container', content: trackOnlyDropIn(os.options) });
    const files = facts.container === undefined ? conf : [...conf, containerDropIn];
    await ensure(
      conf.length > 0 && takeover('chrony', { of: conf, allow: vars.takeOver, supersedes: supersededFiles(vars) }),
      // Two time daemons would conflict. Stop timesyncd first, because installing chrony on Debian removes its package.
      service('systemd-timesyncd.service', { enabled: false, running: false }),
      acceptNotes(pkg(['chrony', 'tzdata']), 'package-removed'),
      timeZone(vars),
      files,
      service(os.unit, { enabled: true, running: true, restartOn: files }),
      vars.waitForSync !== undefined && waitForClockSync(vars.waitForSync),
    );
  },
});

const timeZone = ({ timezone: name = 'unchanged' }: ChronyVars): AnyResource | undefined =>
  name === 'unchanged' ? undefined : timezone(name);

function configFile({ facts, template }: Context, vars: ChronyVars): AnyResource {
  const os = paths[facts.os.family];
  const content = template('chrony.conf.ejs', { ...vars, ...os, container: facts.container !== undefined });
  const sources = {
    name: 'time sources',
    current: sh`awk '/^(server|pool) / { print $2 }' ${os.conf}`,
    desired: content.match(/(?<=^(?:server|pool) +)\S+/gm) ?? [],
  };
  return showingSetting(
    sources,
    file(os.conf, { content, validate: (candidate) => sh`chronyd -p -f ${candidate}`, backup: true }),
  );
}

/** chrony replaces ntpd, and its configuration includes Debian's two directories only if `extra` names them. */
function supersededFiles({ extra = '' }: ChronyVars): Script {
  const settings = extra.includes('/etc/chrony/conf.d') ? sh`` : sh`/etc/chrony/conf.d/*.conf`;
  const sources = extra.includes('/etc/chrony/sources.d') ? sh`` : sh`/etc/chrony/sources.d/*.sources`;
  return sh`${settings} ${sources} /etc/ntp.conf /etc/ntpsec/ntp.conf`;
}

interface Daemon {
  readonly name: string;
  readonly isSynchronized: boolean;
}

const kernelClockSynchronized = sh`[ "$(timedatectl show --value -p NTPSynchronized 2>/dev/null)" = yes ]`;

/** Finds a running time daemon other than chrony. */
const otherDaemonProbe: Probe<Daemon | undefined> = withQuery(
  { kind: 'fixed', output: '' },
  {
    script: named(
      'time-daemon',
      sh`! systemctl is-active --quiet chronyd chrony || exit 0
for name in systemd-timesyncd ntpsec ntp ntpd openntpd ntpd-rs phc2sys timemaster; do
  systemctl is-active --quiet "$name" || continue
  if ${kernelClockSynchronized}; then echo "$name synchronized"; else echo "$name running"; fi
  break
done`,
    ),
    parse(out: Buffer) {
      const [, name, state] = /^(\S+) (synchronized|running)$/m.exec(out.toString()) ?? [];
      return name === undefined ? undefined : { name, isSynchronized: state === 'synchronized' };
    },
    assumed: undefined,
  },
);

async function keepDaemon(
  { ensure, note }: Context,
  vars: ChronyVars,
  { name, isSynchronized }: Daemon,
): Promise<void> {
  const { waitForSync: seconds } = vars;
  const zone = timeZone(vars);
  const fix = `see \`journalctl -u ${name}\`, or set chrony.servers to servers that the host reaches on UDP port 123`;
  await ensure(
    zone && [pkg('tzdata'), zone],
    seconds !== undefined && waitFor('the clock is synchronized', { until: kernelClockSynchronized, seconds, fix }),
  );
  if (!isSynchronized && seconds === undefined)
    note(`${name} has not synchronized the clock; ${fix}`, { id: 'clock-not-synchronized' });
}

/** A container shares the host's clock. With -x, chronyd tracks and serves time but never sets it: chronyd(8). */
const trackOnlyDropIn = (options: string): string => `[Unit]
ConditionCapability=

[Service]
ExecStart=
ExecStart=!/usr/sbin/chronyd -x ${options}
`;

/**
 * Exits 0 if chrony has selected a source, even if it only tracks it (in a container). "Leap status: Normal" is not
 * enough, because chrony also reports it for a clock that has only its local reference.
 */
export const clockSynchronized = sh`chronyc -n sources | grep -q '^[\^=#]\*'`;

const waitForClockSync = (seconds: number): ReturnType<typeof waitFor> =>
  waitFor('the clock is synchronized', {
    until: clockSynchronized,
    seconds,
    fix: 'run `chronyc -n sources` on the host to see which servers respond, and allow UDP port 123 to them',
  });

export { chronySettings, chronyVars } from './vars.ts';
/** @deprecated Use `clockSynchronized`. */
export { clockSynchronized as followsSource };
