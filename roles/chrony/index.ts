import { acceptNotes, defineRole, pkg, service, takeover, withRollback } from '../../lib/index.ts';
import { daemonProbe, keepDaemon, noteClock, timeZone, waitForClockSync } from './clock.ts';
import { configFile, supersededFiles } from './config-file.ts';
import { trackOnlyDropIn } from './container.ts';
import { paths } from './paths.ts';
import { chronyVars, hasSources } from './vars.ts';

/** Makes chrony the only time daemon, configures its sources and sets the time zone. */
export const chrony = defineRole({
  name: 'chrony',
  dir: import.meta.dirname,
  vars: chronyVars,
  async run(context, vars) {
    const { facts, ensure, read } = context;

    // Without sources in the vars, the host keeps its time daemon and that daemon's configuration.
    const running = hasSources(vars) ? undefined : await read(daemonProbe);
    if (running !== undefined && running.name !== 'chrony') return keepDaemon(context, vars, running);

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

    if (running !== undefined && vars.waitForSync === undefined) noteClock(context, running);
  },
});
