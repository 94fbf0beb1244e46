import { clockFix, clockSynchronized, sourcePorts, usesLocalReference } from '../../kube/host/clock.ts';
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
  waitFor,
  withRollback,
} from '../../lib/index.ts';
import { named, withQuery } from '../../lib/internal.ts';
import { trackOnlyDropIn } from './container.ts';
import { paths } from './paths.ts';
import { type ChronyVars, chronyVars, hasSources } from './vars.ts';

/** Makes chrony the only time daemon, configures its sources and sets the time zone. */
export const chrony = defineRole({
  name: 'chrony',
  dir: import.meta.dirname,
  vars: chronyVars,
  async run(context, vars) {
    const { facts, ensure, read, note } = context;
    const kept = hasSources(vars) ? undefined : await read(daemonProbe);
    if (kept !== undefined && kept.name !== 'chrony') return keepDaemon(context, vars, kept);

    const os = paths[facts.os.family];
    const conf = hasSources(vars) ? [configFile(context, vars)] : [];
    const files = facts.container === undefined ? conf : [...conf, await trackOnlyDropIn(context)];

    await ensure(
      conf.length > 0 && takeover('chrony', { of: conf, allow: vars.takeOver, supersedes: supersededFiles(vars) }),
      // Two time daemons would conflict. Stop timesyncd first, because installing chrony on Debian removes its package.
      service('systemd-timesyncd.service', { enabled: false, running: false }),
      acceptNotes(pkg(['chrony', 'tzdata']), 'package-removed'),
      timeZone(vars),
      withRollback(files, service(os.unit, { enabled: true, running: true, restartOn: files })),
      // A source that is down is no reason for a rollback.
      vars.waitForSync !== undefined && waitForClockSync(vars.waitForSync),
    );

    if (kept?.isSynchronized === false && vars.waitForSync === undefined)
      note(`chrony has not synchronized the clock; ${clockFix}`, { id: 'clock-not-synchronized' });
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

/** Finds the running time daemon. */
const daemonProbe: Probe<Daemon | undefined> = withQuery(
  { kind: 'fixed', output: '' },
  {
    script: named(
      'time-daemon',
      sh`if systemctl is-active --quiet chronyd chrony; then
  if ${clockSynchronized} || ${usesLocalReference}; then echo 'chrony synchronized'; else echo 'chrony running'; fi
  exit 0
fi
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

const waitForClockSync = (seconds: number): ReturnType<typeof waitFor> =>
  waitFor('the clock is synchronized', {
    until: clockSynchronized,
    seconds,
    fix: `run \`chronyc -n sources\` on the host to see which servers respond, and allow ${sourcePorts}`,
  });

export { chronySettings, chronyVars } from './vars.ts';
/** @deprecated Use `clockSynchronized`. */
export { clockSynchronized, clockSynchronized as followsSource };
