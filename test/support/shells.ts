/** The shells that a host's `/bin/sh` can be. */
const allShells = ['dash', 'bash --posix', 'busybox sh'] as const;
export type Shell = (typeof allShells)[number];

/** Reads a value of KONVERGE_SHELLS. @throws Error if it is neither `dash` nor `all` */
export function selectShells(setting = 'all'): readonly Shell[] {
  if (setting === 'dash') return ['dash'];
  if (setting === 'all') return allShells;
  throw new Error(`KONVERGE_SHELLS is '${setting}': use dash or all`);
}

/** The shells that this run tests. */
export const shells = selectShells(process.env['KONVERGE_SHELLS']);
