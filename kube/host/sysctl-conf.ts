// `sysctl --system`, which packages and administrators run, applies /etc/sysctl.conf after konverge's file.

import { type Diagnostic, type Script, sh } from '../../lib/index.ts';
import { findLaterSettings, sameSysctl } from '../../lib/internal.ts';
import type { Report } from './report.ts';

const path = '/etc/sysctl.conf';

/** Prints the lines that are not comments. It starts no process. */
export const printSysctlConf: Script = sh`[ ! -r ${path} ] || while read -r line || [ "$line" ]; do
  case $line in '' | '#'* | ';'*) ;; *) printf 'sysctl-conf %s\n' "$line" ;; esac
done <${path}`;

/** The last value of each key in /etc/sysctl.conf. */
export type SysctlConf = ReadonlyMap<string, string>;

export function parseSysctlConf(report: Report): SysctlConf {
  const rows = report('sysctl-conf').map((line) => `${path}:${line}`);
  return new Map(findLaterSettings(rows, '').map(({ key, value }) => [key, value]));
}

/** Finds the lines that would take from a node a value that it requires. */
export const checkSysctlConf = (conf: SysctlConf, required: Readonly<Record<string, number>>): readonly Diagnostic[] =>
  Object.entries(required).flatMap(([key, value]) => {
    const found = conf.get(key);
    if (found === undefined || sameSysctl(key, found, String(value))) return [];
    return {
      message: `${path} sets ${key} to ${found} at each \`sysctl --system\` or \`sysctl -p\`, but a node needs ${value}`,
      fix: `remove that line from ${path}`,
    };
  });
