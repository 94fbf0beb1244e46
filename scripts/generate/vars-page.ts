import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type ZodType, z } from 'zod';
import { clusterVars } from '../../cluster/schema/index.ts';
import { root } from '../../test/architecture/imports.ts';
import { varsTable } from './vars-table.ts';

export const page = join(root, 'docs/vars.md');

const begin = '<!-- vars: written by scripts/generate/vars-page.ts from cluster/schema/index.ts -->';
const end = '<!-- end of vars -->';

/** Every var: a table for each map at the top, and one for what stands by itself. */
export function varsText(vars: Readonly<Record<string, ZodType>> = clusterVars.shape): string {
  const tables = Object.entries(vars).map(([name, schema]) => ({
    name,
    schema,
    table: varsTable(z.strictObject({ [name]: schema })),
  }));
  const isMap = ({ name, table }: { readonly name: string; readonly table: string }): boolean =>
    table.includes(`\`${name}.`);
  const single = tables.filter((each) => !isMap(each)).map(({ name, schema }) => [name, schema] as const);
  const parts = tables.filter(isMap).map(({ name, table }) => `### ${name}\n\n${table}`);
  return [...parts, `### By themselves\n\n${varsTable(z.strictObject(Object.fromEntries(single)))}`].join('\n\n');
}

/** The text with these tables between its two markers. @throws Error when it lacks them */
export function withVars(text: string): string {
  const [before = '', rest = ''] = text.split(begin);
  const [, after] = rest.split(end);
  if (after === undefined) throw new Error(`${page} lacks its markers:\n${begin}\n${end}`);
  return `${before}${begin}\n\n${varsText()}\n\n${end}${after}`;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) writeFileSync(page, withVars(readFileSync(page, 'utf8')));
