/** Maps lower-case names to their tzdata spelling. Built once, because listing the zones takes milliseconds. */
const canonicalNames = new Map<string, string>();

function findCanonicalName(name: string): string | undefined {
  if (canonicalNames.size === 0)
    for (const zone of Intl.supportedValuesOf('timeZone')) canonicalNames.set(zone.toLowerCase(), zone);
  return canonicalNames.get(name.toLowerCase());
}

/**
 * Returns the tzdata spelling of a zone written in the wrong case (`asia/Shanghai`), or undefined if the name is
 * correct, an alias or unknown. `Intl` ignores case, but hosts do not.
 */
export function suggestTimeZone(name: string): string | undefined {
  const canonical = findCanonicalName(name);
  return canonical === name ? undefined : canonical;
}

const word = '(?:[A-Z][A-Za-z0-9+]*|of|es|au|\\d+)';
/**
 * The capitalisation of all tzdata names, including aliases, which `Intl` cannot list: `US/Pacific`, `NZ-CHAT`,
 * `EST5EDT`.
 */
const namePattern = new RegExp(`^(?!ETC|.*(?!CHAT)[A-Z]{4})${word}(?:[/_-]${word})*$`);

/** Whether `name` is in the IANA time zone database, with the correct case. */
export function isTimeZone(name: string): boolean {
  const canonical = findCanonicalName(name);
  if (canonical !== undefined) return canonical === name;
  if (!namePattern.test(name)) return false;
  try {
    return new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone !== '';
  } catch {
    return false;
  }
}
