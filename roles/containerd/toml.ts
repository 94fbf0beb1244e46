import { parse, stringify, TomlError } from 'smol-toml';

export type Table = Readonly<Record<string, unknown>>;

export const isTable = (value: unknown): value is Table =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date);

/** Returns the tables, or the error message if the text is not valid TOML. Integers are bigints and floats are numbers. */
export function tryParseToml(text: string): Table | string {
  try {
    return parse(text, { integersAsBigInt: true });
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const [summary = ''] = error.message.replace(/^Invalid TOML document: /, '').split('\n');
    const line = text.split('\n')[error.line - 1]?.trim() ?? '';
    return `${summary}: ${line}`;
  }
}

/** Returns the tables, or none if the text is not valid TOML. */
export function readToml(text: string): Table {
  const tables = text === '' ? {} : tryParseToml(text);
  return typeof tables === 'string' ? {} : tables;
}

/** Keeps `1.0` a float, because containerd 1.x rejects an integer in its place. */
export const formatToml = (table: Table): string => `${stringify(table, { numbersAsFloat: true }).trimEnd()}\n`;

/** Merges tables recursively. Any other value in `override`, including an array, replaces the one in `base`. */
export function mergeTables(base: Table, override: Table): Table {
  const entries = Object.entries(override).map(([key, value]) => {
    const existing = base[key];
    return [key, isTable(existing) && isTable(value) ? mergeTables(existing, value) : value];
  });
  return { ...base, ...Object.fromEntries(entries) };
}

/** Returns a table that has only `value`, at `path`. */
export const tableWith = ([key = '', ...rest]: readonly string[], value: unknown): Table => ({
  [key]: rest.length === 0 ? value : tableWith(rest, value),
});
