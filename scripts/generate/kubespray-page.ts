import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { unsupportedVars } from '../../lib/ansible/kubespray/unsupported-vars.ts';
import { varMappings } from '../../lib/ansible/kubespray/var-mappings.ts';
import { root } from '../../test/architecture/imports.ts';

export const page = join(root, 'docs/from-kubespray.md');

/** The two tables of the page, each between its markers. */
const tables: Readonly<Record<string, string>> = {
  counterparts: markdown([
    ['Kubespray', 'konverge', ''],
    ...varMappings.map(({ from: theirs, to: ours, remark: word = '' }) => [`\`${theirs}\``, `\`${ours}\``, word]),
  ]),
  missing: markdown([
    ['Kubespray', 'instead'],
    ...unsupportedVars.map(({ name: theirs, alternative: instead }) => [`\`${theirs}\``, instead]),
  ]),
};

/** The text with the tables as the data has them. */
export function withTables(text: string): string {
  return Object.entries(tables).reduce((all, [name, table]) => {
    const marked = new RegExp(`(<!-- ${name}: written by test/house/kubespray-page\\.ts -->\\n)[^]*?(<!-- end -->)`);
    return all.replace(marked, (_, begin: string, end: string) => `${begin}\n${table}\n\n${end}`);
  }, text);
}

function markdown(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  const line = (row: readonly string[]): string =>
    `| ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |`;
  const [head = [], ...body] = rows;
  return [line(head), line(widths.map((width) => '-'.repeat(width))), ...body.map(line)].join('\n');
}

if (process.argv[1] === fileURLToPath(import.meta.url)) writeFileSync(page, withTables(readFileSync(page, 'utf8')));
