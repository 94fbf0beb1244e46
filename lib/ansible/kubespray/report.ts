import { formatOrigin } from '../../inventory/tree.ts';
import { listUnknownVars } from '../ignored-vars.ts';
import type { AnsibleInventory } from '../read-inventory.ts';
import { formatUntranslated, formatValue, type Translation } from './translate.ts';

/** Formats the import report: converted settings, settings that need manual work, and ignored vars. */
export function formatImportReport(
  { file, hosts }: AnsibleInventory,
  byHost: ReadonlyMap<string, Translation>,
): string {
  const translations = [...byHost.values()];
  const converted = translations
    .flatMap(({ translated }) => translated)
    .map(({ name, path, value, origin }) => [
      `${path.join('.')}: ${formatValue(value)}`,
      `${name}, ${formatOrigin(origin)}`,
    ]);
  const manual = new Set(translations.flatMap(({ untranslated }) => untranslated.map(formatUntranslated)));
  const unknown = [...new Set(translations.flatMap(listUnknownVars))].toSorted();
  const hostsWithPassword = Object.entries(hosts)
    .filter(([, { ssh, become }]) => ssh?.password !== undefined || become?.password !== undefined)
    .map(([name]) => name);
  return [
    `${file}: ${Object.keys(hosts).length} hosts`,
    ...formatSection('Converted settings', formatColumns(converted)),
    ...formatSection('Settings that cannot be converted', [...manual]),
    ...formatSection('Hosts whose passwords are not imported (use -k and -K to be prompted)', hostsWithPassword),
    ...formatSection('Ignored vars', unknown.length === 0 ? [] : [unknown.join(', ')]),
  ].join('\n');
}

const formatSection = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : ['', title, ...lines.map((line) => `  ${line}`)];

function formatColumns(rows: readonly (readonly string[])[]): readonly string[] {
  const width = Math.max(0, ...rows.map(([setting = '']) => setting.length));
  return [...new Set(rows.map(([setting = '', source = '']) => `${setting.padEnd(width)}  # ${source}`))];
}
