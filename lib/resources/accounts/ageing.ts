import { badInput } from '../../core/errors.ts';
import { lines, sh } from '../../script/sh.ts';
import type { Change, Writer } from '../contract.ts';
import { runWithExitCodes } from '../exit-codes.ts';

/** The ageing fields of shadow(5), in days. `null` removes a limit. */
export interface Ageing {
  /** The time before the password can be changed again. */
  readonly min?: number | null;
  /** The time after which the password must be changed. */
  readonly max?: number | null;
  /** How long before that the user is warned. */
  readonly warn?: number | null;
  /** How long after that the password is still accepted. */
  readonly inactive?: number | null;
}

/** In the order of shadow(5), each with its flag of chage(1). */
const fields = [
  ['min', '-m'],
  ['max', '-M'],
  ['warn', '-W'],
  ['inactive', '-I'],
] as const;

export function parseAgeing(shadow: string): Ageing {
  const [min = null, max = null, warn = null, inactive = null] = shadow
    .split(':')
    .slice(3)
    .map((days) => (days === '' ? null : Number(days)));
  return { min, max, warn, inactive };
}

export function checkAgeing(title: string, ageing: Ageing = {}): void {
  for (const [key, days] of Object.entries(ageing)) {
    if (fields.some(([name]) => name === key) && (days == null || (Number.isInteger(days) && days >= 0))) continue;
    throw badInput(`${title}: ageing.${key} is not valid`, {
      fix: 'set min, max, warn or inactive to a whole number of days, or to null for no limit',
    });
  }
}

export const ageingChanges = (current: Ageing, desired: Ageing = {}): readonly Change[] =>
  fields
    .filter(([key]) => desired[key] !== undefined && desired[key] !== current[key])
    .map(([key]) => ({
      path: `password ${key} days`,
      from: `${current[key] ?? 'none'}`,
      to: `${desired[key] ?? 'none'}`,
    }));

/** Sets every named field, because useradd gives a new user those of login.defs(5). */
export async function applyAgeing(host: Writer, name: string, desired: Ageing = {}): Promise<void> {
  const flags = fields.flatMap(([key, flag]) => (desired[key] === undefined ? [] : [flag, desired[key] ?? -1]));
  if (flags.length === 0) return;

  const requireMin =
    desired.min === undefined
      ? sh``
      : sh`! command -v chage >/dev/null || chage --help | grep -q -e --mindays || exit 64`;
  const errors = {
    64: {
      message: `user ${name}: this host has no minimum password age, because its chage lacks --mindays`,
      fix: 'remove ageing.min for this host',
    },
  };
  await runWithExitCodes(host, lines(requireMin, sh`chage ${flags} -- ${name}`), errors, { what: `chage ${name}` });
}
