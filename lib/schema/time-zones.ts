/** In small letters → as tzdata writes it. Made once: JavaScript takes milliseconds for its list, and each host names a zone. */
const spellings = new Map<string, string>();

function spellingOf(name: string): string | undefined {
  if (spellings.size === 0)
    for (const zone of Intl.supportedValuesOf('timeZone')) spellings.set(zone.toLowerCase(), zone);
  return spellings.get(name.toLowerCase());
}

/**
 * How tzdata spells a zone that is written otherwise (`asia/Shanghai`); undefined = it is written so, or is an alias, or none.
 * JavaScript takes every spelling, and a host none but the right one.
 */
export function suggestTimeZone(name: string): string | undefined {
  const spelt = spellingOf(name);
  return spelt === name ? undefined : spelt;
}

const word = '(?:[A-Z][A-Za-z0-9+]*|of|es|au|\\d+)';
/** What all names of tzdata have in common, also the aliases, of which JavaScript has no list: `US/Pacific`, `NZ-CHAT`, `EST5EDT`. */
const capitals = new RegExp(`^(?!ETC|.*(?!CHAT)[A-Z]{4})${word}(?:[/_-]${word})*$`);

/** Whether it is a name of the IANA time zone database, in its capitals. */
export function isTimeZone(name: string): boolean {
  const spelt = spellingOf(name);
  if (spelt !== undefined) return spelt === name;
  if (!capitals.test(name)) return false;
  try {
    return new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone !== '';
  } catch {
    return false;
  }
}
