import { sysctlKey } from '../../lib/internal.ts';
import type { SysctlVars } from './vars.ts';

/** Sysctls that exist only while a module is loaded, by prefix. */
const providers: readonly (readonly [prefix: string, module: string])[] = [
  ['net.bridge.', 'br_netfilter'],
  ['net.netfilter.nf_conntrack', 'nf_conntrack'],
  ['net.ipv4.vs.', 'ip_vs'],
];

/** The listed modules, followed by those that provide one of the sysctls. */
export function modulesToLoad({ modules, settings }: Pick<SysctlVars, 'modules' | 'settings'>): readonly string[] {
  const keys = Object.keys(settings).map(sysctlKey);
  const listed = new Set(modules.map((name) => name.replaceAll('-', '_')));
  const needed = providers.filter(([prefix]) => keys.some((key) => key.startsWith(prefix))).map(([, name]) => name);
  return [...modules, ...needed.filter((name) => !listed.has(name))];
}
