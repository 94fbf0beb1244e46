import type { Diagnostic } from '../../lib/index.ts';
import { sysctlKey } from '../../lib/internal.ts';
import type { SysctlVars } from './vars.ts';

/** Sysctls that contradict each other. */
export function findConflictingSysctls({ settings }: Pick<SysctlVars, 'settings'>): readonly Diagnostic[] {
  const values = new Map(Object.entries(settings).map(([key, value]) => [sysctlKey(key), String(value)]));
  const noIpv6 = ['net.ipv6.conf.all.disable_ipv6', 'net.ipv6.conf.default.disable_ipv6'].find(
    (key) => values.get(key) === '1',
  );
  const bridged = 'net.bridge.bridge-nf-call-ip6tables';
  if (noIpv6 === undefined || values.get(bridged) !== '1') return [];
  return [
    {
      message: `${noIpv6} = 1 contradicts ${bridged} = 1`,
      fix: 'leave one of them out (without IPv6 there is no ::1 either)',
    },
  ];
}
