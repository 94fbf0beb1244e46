import { type AnyResource, absent, service } from '../../lib/index.ts';
import { rollbackDir } from '../../lib/internal.ts';

/**
 * Stops and disables a unit, and removes the copies that an interrupted `withRollback` has left. They may have a password,
 * and a later installation must not return to them.
 */
export const serviceRetired = (unit: string): readonly AnyResource[] => [
  service(unit, { enabled: false, running: false }),
  absent(rollbackDir(unit), { recursive: true }),
];
