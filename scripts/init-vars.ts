import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parse } from 'yaml';
import type { Row } from './vars-table.ts';

// Adds what `init` writes to the rows of the reference tables.

/** The Markdown of each value, by the name of its row. */
export type InitValues = ReadonlyMap<string, string>;

const starterFile = 'starter/cluster/group_vars/all.yaml';

export const readStarterVars = (): unknown =>
  parse(readFileSync(resolve(import.meta.dirname, '..', starterFile), 'utf8'));

/** Assigns each value of `vars` to the most specific row. @throws Error if a var has no row */
export function findInitValues(vars: unknown, rows: readonly Row[]): InitValues {
  const names = rows.flatMap((row) => row.names);
  const visit = (prefix: string, map: unknown): readonly (readonly [string, string])[] =>
    Object.entries(map ?? {}).flatMap(([key, value]: [string, unknown]) => {
      const path = `${prefix}${key}`;
      const hasChildRows = names.some((name) => name.startsWith(`${path}.`) && !name.startsWith(`${path}.*`));
      if (hasChildRows) return visit(`${path}.`, value);
      if (!names.includes(path)) throw new Error(`${starterFile} sets ${path}, which has no row in the reference`);
      return [[path, `\`${JSON.stringify(value)}\``] as const];
    });
  return new Map(visit('', vars));
}

/** A role's var has the last part of its group var's name: `repairDrift` for `kubeadm.repairDrift`. */
export const byRoleVar = (values: InitValues): InitValues =>
  new Map([...values].map(([path, value]) => [path.replace(/.*\./, ''), `${value} in \`${path}\``]));

export const withInitValues = (rows: readonly Row[], values: InitValues): readonly Row[] =>
  rows.map((row) => {
    const initValue = values.get(row.names[0] ?? '');
    return initValue === undefined ? row : { ...row, defaultValue: row.defaultValue || 'unset', initValue };
  });
