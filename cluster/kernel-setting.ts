import { sysctlKey } from '../lib/internal.ts';
import type { ClusterVars } from './schema/index.ts';

export interface KernelSetting {
  /** as it is written in the vars */
  readonly name: string;
  readonly value: string;
}

/** What `sysctl` says of a kernel parameter, however its name is spelt there. */
export function findSysctl({ sysctl }: Pick<ClusterVars, 'sysctl'>, key: string): KernelSetting | undefined {
  const found = Object.entries(sysctl).find(([name]) => sysctlKey(name) === key);
  return found === undefined ? undefined : { name: found[0], value: String(found[1]) };
}
