import { z } from 'zod';
import { defineRole, fields, file, pkg, service, sh, timezone, unit, waitFor } from '../../lib/index.ts';

export const chronySettings = z
  .strictObject({
    servers: z.array(fields.addressOrName).default([]).describe('NTP servers; at least one server or pool is required'),
    pools: z.array(fields.addressOrName).default([]).describe('NTP pools'),
    allow: z
      .array(fields.network)
      .default([])
      .describe('networks that may use this host as an NTP server; it keeps serving them if its own sources fail'),
    waitForSync: fields.seconds
      .optional()
      .describe('seconds to wait for the clock to synchronize; default: do not wait'),
  })
  .refine(({ servers, pools }) => servers.length + pools.length > 0, {
    error: 'has no NTP server or pool',
    params: { fix: 'set servers or pools: clock drift breaks tokens and certificates' },
  });

export const chronyVars = chronySettings.safeExtend({
  timezone: fields.timezone.optional().describe('time zone, such as Asia/Shanghai; default: unchanged'),
});

const paths = {
  rhel: {
    conf: '/etc/chrony.conf',
    unit: 'chronyd.service',
    drift: '/var/lib/chrony/drift',
    keys: '/etc/chrony.keys',
    options: '-F 2',
  },
  debian: {
    conf: '/etc/chrony/chrony.conf',
    unit: 'chrony.service',
    drift: '/var/lib/chrony/chrony.drift',
    keys: '/etc/chrony/chrony.keys',
    options: '-F 1',
  },
} as const;

/** Makes chrony the only time daemon, configures its sources and sets the time zone. */
export const chrony = defineRole({
  name: 'chrony',
  dir: import.meta.dirname,
  vars: chronyVars,
  async run({ facts, ensure, template }, vars) {
    const os = paths[facts.os.family];
    const container = facts.container !== undefined;
    const conf = file(os.conf, {
      content: template('chrony.conf.ejs', { ...vars, ...os, container }),
      validate: (candidate) => sh`chronyd -p -f ${candidate}`,
      backup: true,
    });
    const containerDropIn = unit(os.unit, { dropIn: 'konverge-container', content: trackOnlyDropIn(os.options) });
    await ensure(
      // Two time daemons would conflict. Stop timesyncd first, because installing chrony on Debian removes its package.
      service('systemd-timesyncd.service', { enabled: false, running: false }),
      pkg(['chrony', 'tzdata']),
      ...(vars.timezone === undefined ? [] : [timezone(vars.timezone)]),
      conf,
      ...(container ? [containerDropIn] : []),
      service(os.unit, { enabled: true, running: true, restartOn: container ? [conf, containerDropIn] : [conf] }),
      ...(vars.waitForSync === undefined ? [] : [waitForClockSync(vars.waitForSync)]),
    );
  },
});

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

/** @deprecated Use `clockSynchronized`. */
export { clockSynchronized as followsSource };
