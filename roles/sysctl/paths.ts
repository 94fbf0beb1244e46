import type { SysctlVars } from './vars.ts';

export interface FileNames {
  /** The name of the file in /etc/modules-load.d, without `.conf`. */
  readonly modules: string;
  /** The name of the file in /etc/sysctl.d. */
  readonly settings: string;
  /** The name of the host's record of earlier values. */
  readonly record: string;
}

/** Returns the names of what one use of the role writes. */
export function fileNames({ name }: Pick<SysctlVars, 'name'>): FileNames {
  const base = name === undefined ? 'konverge' : `konverge-${name}`;
  // The last file wins (sysctl.d(5)), so sort after 99-sysctl.conf, the distributions' link to /etc/sysctl.conf.
  // The file without a name, which has the settings of a node, sorts after those with one.
  return { modules: base, settings: `99-zz-${base}.conf`, record: `sysctl-${base}` };
}
