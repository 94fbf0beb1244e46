/** Returns the values of the probe's `KEY VALUE` lines with this key. */
export type Report = (key: string) => readonly string[];

/**
 * Parses `KEY VALUE` lines. The lines between `begin KEY` and `end` are values of that key, which saves the host a
 * process that would add the key to each of them.
 */
export function parseReport(out: string): Report {
  const values = new Map<string, string[]>();
  let section: string | undefined;
  for (const line of out.split('\n')) {
    const [, key = '', value = ''] = /^(\S+) (.*)$/.exec(section === undefined ? line : `${section} ${line}`) ?? [];
    if (line === 'end' || key === 'begin') section = line === 'end' ? undefined : value;
    else if (values.get(key)?.push(value) === undefined) values.set(key, [value]);
  }
  return (key) => values.get(key) ?? [];
}

export const reports = (report: Report, key: string): boolean => report(key).length > 0;
