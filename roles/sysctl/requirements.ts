import type { Diagnostic } from '../../lib/index.ts';
import { problemIf, sysctlKey } from '../../lib/internal.ts';
import type { SysctlVars } from './vars.ts';

/** Sysctls that exist only while a module is loaded, by prefix. */
const providers: readonly (readonly [prefix: string, module: string])[] = [
  ['net.bridge.', 'br_netfilter'],
  ['net.netfilter.nf_conntrack', 'nf_conntrack'],
  ['net.ipv4.vs.', 'ip_vs'],
];

/** Returns the listed modules, followed by any others that the sysctls require. */
export function modulesToLoad({ modules, settings }: Pick<SysctlVars, 'modules' | 'settings'>): readonly string[] {
  const keys = Object.keys(settings).map(sysctlKey);
  const listed = new Set(modules.map((name) => name.replaceAll('-', '_')));
  const needed = providers.filter(([prefix]) => keys.some((key) => key.startsWith(prefix))).map(([, name]) => name);
  return [...modules, ...needed.filter((name) => !listed.has(name))];
}

/** Finds sysctls that conflict with each other. */
export function findConflictingSysctls({ settings }: Pick<SysctlVars, 'settings'>): readonly Diagnostic[] {
  const values = new Map(Object.entries(settings).map(([key, value]) => [sysctlKey(key), String(value)]));
  const noIpv6 = ['net.ipv6.conf.all.disable_ipv6', 'net.ipv6.conf.default.disable_ipv6'].find(
    (key) => values.get(key) === '1',
  );
  const bridged = 'net.bridge.bridge-nf-call-ip6tables';
  return problemIf(noIpv6 !== undefined && values.get(bridged) === '1', {
    message: `${noIpv6} = 1 conflicts with ${bridged} = 1`,
    fix: 'remove one of them; note that disabling IPv6 also removes ::1',
  });
}
