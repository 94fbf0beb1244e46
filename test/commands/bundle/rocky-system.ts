import type { System } from '../../../commands/bundle/systems.ts';
import { parseSystem } from '../../../commands/bundle/systems.ts';

export const baseOs = 'rocky/9/BaseOS/x86_64/os';
export const kubernetes = 'kubernetes/v1.36/rpm';

/** Returns Rocky Linux 9 with a test key in place of the official one. */
export function rockyWithKey(fingerprint: string): System {
  const system = parseSystem('rocky9/amd64');
  if (system?.family !== 'rhel') throw new Error('no such system');
  return { ...system, key: { ...system.key, fingerprint } };
}
