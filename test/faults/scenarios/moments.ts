import { z } from 'zod';
import type { ResourceEvent } from '../../e2e/site.ts';

/** A point in a run: right after a change that a role makes for a host. */
export interface Moment {
  readonly host: string;
  readonly role: string;
  /** From 1. */
  readonly change: number;
  readonly title: string;
}

/**
 * Draws one of the changes that a dry run is certain of. The role is drawn first, so that one with few changes has the
 * same chance as one with many. @throws Error if there is no such change
 */
export function drawMoment(predicted: readonly ResourceEvent[], random: Buffer): Moment {
  const certain = predicted.filter(
    ({ status, changes }) => status === 'would-change' && changes.some(({ dependsOn }) => dependsOn === undefined),
  );
  // The order of the events depends on the speed of the hosts.
  const draw = (names: readonly string[], offset: number): string => {
    const distinct = [...new Set(names)].toSorted();
    const name = distinct[random.readUInt32BE(offset) % distinct.length];
    if (name === undefined) throw new Error('--check lists no change at which the command could be killed');
    return name;
  };
  const role = draw(
    certain.map((event) => event.role),
    0,
  );
  const ofRole = certain.filter((event) => event.role === role);
  const host = draw(
    ofRole.map((event) => event.host),
    4,
  );
  const change = 1 + (random.readUInt32BE(8) % ofRole.filter((event) => event.host === host).length);
  return { host, role, change, title: `change ${change} of ${role} on ${host}` };
}

const roleEvent = z.looseObject({
  type: z.string(),
  host: z.string(),
  role: z.string(),
  status: z.string().optional(),
});

/** Matches the moment, or the end of its role after fewer changes. */
export function atChange(moment: Moment): (event: unknown) => string | undefined {
  let changes = 0;
  return (event) => {
    const { type, host, role, status } = roleEvent.safeParse(event).data ?? {};
    if (host !== moment.host || role !== moment.role) return undefined;
    if (status === 'changed') changes += 1;
    return changes === moment.change || (changes > 0 && type === 'role-end') ? moment.title : undefined;
  };
}
