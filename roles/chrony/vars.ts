import { z } from 'zod';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { fields } from '../../lib/index.ts';

const source = fields.addressOrName.or(z.ipv6());

interface Sources {
  readonly servers: readonly string[];
  readonly pools: readonly string[];
  readonly extra?: string | undefined;
}

export const hasSources = ({ servers, pools, extra = '' }: Sources): boolean =>
  servers.length + pools.length > 0 || /^[ \t]*(?:server|pool|peer|refclock|sourcedir|confdir|include)\s/im.test(extra);

/** The section `chrony` of a cluster's vars. Add a var here if a cluster may set it. */
export const chronySettings = z
  .strictObject({
    /** Names, or IPv4 or IPv6 addresses. */
    servers: z.array(source).default([]).describe('NTP servers; a source is required, unless keepSources is set'),
    /** Names that resolve to several servers, such as `pool.ntp.org`. */
    pools: z.array(source).default([]).describe('NTP pools'),
    /** If the vars name no source, leaves the host's time service and its configuration as they are. */
    keepSources: z
      .boolean()
      .optional()
      .describe("if the vars name no source, keep the host's time service and its configuration"),
    /** Authenticates all `servers` and `pools` with Network Time Security. */
    nts: z.boolean().optional().describe('authenticate all servers and pools with NTS, which needs TCP port 4460'),
    /** The networks that may use this host as an NTP server. */
    allow: z
      .array(fields.network.or(z.cidrv6()))
      .default([])
      .describe('networks that may use this host as an NTP server; it keeps serving them if its own sources fail'),
    /** Lines for the end of chrony.conf, such as `refclock PHC /dev/ptp0`. */
    extra: z.string().optional().describe('lines for the end of chrony.conf, such as `sourcedir /run/chrony-dhcp`'),
    /** Seconds to wait until the clock is synchronized. Default: no wait. */
    waitForSync: fields.seconds
      .optional()
      .describe('seconds to wait for the clock to synchronize; default: do not wait'),
  })
  .refine((vars) => hasSources(vars) || vars.keepSources === true, {
    error: 'has no NTP server or pool',
    params: { fix: 'set servers or pools: clock drift breaks tokens and certificates' },
  })
  .refine((vars) => hasSources(vars) || !vars.keepSources || !(vars.allow.length > 0 || vars.nts || vars.extra), {
    error: "allow, nts and extra have no effect while keepSources keeps the host's configuration",
    params: { fix: 'also set servers or pools' },
  });

export const timezoneVar = fields.timezone.or(z.literal('unchanged'));

export const chronyVars = chronySettings.safeExtend({
  /** Such as `Asia/Shanghai`. Default: unchanged. */
  timezone: timezoneVar.optional().describe('time zone, such as Asia/Shanghai; default: unchanged'),
  ...takeOverShape,
});

export type ChronyVars = z.output<typeof chronyVars>;
