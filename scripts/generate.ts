import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { type ZodType, z } from 'zod';
import { clusterVars } from '../entries/cluster.ts';
import { unsupportedVars } from '../kube/kubespray/unsupported-vars.ts';
import { varMappings } from '../kube/kubespray/var-mappings.ts';
import { varsJsonSchema } from '../lib/internal.ts';
import { declaredTests } from './evidence/declarations.ts';
import { evidencePage } from './evidence/page.ts';
import { readResults } from './evidence/results.ts';
import { markdownTable, replaceSection } from './markdown.ts';
import { loadRoleSchema, roleNames } from './roles.ts';
import { varsTable } from './vars-table.ts';

// `npm run generate`: rewrites the files and tables that are derived from the source.

export interface GeneratedFile {
  /** Relative to the repository. */
  readonly path: string;
  /** Returns the up-to-date content, given the current one. */
  update(current: string): string | Promise<string>;
}

/** Returns one table for each top-level map of the group vars, and one for all other vars. */
function groupVarsTables(vars: Readonly<Record<string, ZodType>>): string {
  const tables = Object.entries(vars).map(([name, schema]) => {
    const table = varsTable(z.strictObject({ [name]: schema }));
    return { name, schema, table, isMap: table.includes(`\`${name}.`) };
  });
  const others = tables.filter(({ isMap }) => !isMap).map(({ name, schema }) => [name, schema] as const);
  return [
    ...tables.filter(({ isMap }) => isMap).map(({ name, table }) => `### ${name}\n\n${table}`),
    `### Other vars\n\n${varsTable(z.strictObject(Object.fromEntries(others)))}`,
  ].join('\n\n');
}

const mappingsTable = markdownTable([
  ['Kubespray', 'konverge', 'Remark'],
  ...varMappings.map(({ from, to, remark = '' }) => [`\`${from}\``, `\`${to}\``, remark]),
]);

const unsupportedTable = markdownTable([
  ['Kubespray', 'Alternative'],
  ...unsupportedVars.map(({ name, alternative }) => [`\`${name}\``, alternative]),
]);

export const generatedFiles: readonly GeneratedFile[] = [
  {
    path: 'docs/reference/variables.md',
    update: (page) => replaceSection(page, 'vars', groupVarsTables(clusterVars.shape)),
  },
  {
    path: 'docs/migrating/kubespray.md',
    update: (page) => replaceSection(replaceSection(page, 'mappings', mappingsTable), 'unsupported', unsupportedTable),
  },
  { path: 'docs/evidence.md', update: (page) => evidencePage(page, declaredTests(), readResults()) },
  ...roleNames().map((role) => ({
    path: `roles/${role}/README.md`,
    update: async (page: string) => replaceSection(page, 'vars', varsTable(await loadRoleSchema(role))),
  })),
];

if (process.argv[1] === import.meta.filename) {
  const root = resolve(import.meta.dirname, '..');
  // Editors use this schema to complete and check the YAML files. The formatter lays it out afterwards.
  writeFileSync(resolve(root, 'group_vars/schema.json'), JSON.stringify(varsJsonSchema(clusterVars), undefined, 2));
  for (const file of generatedFiles) {
    const path = resolve(root, file.path);
    try {
      writeFileSync(path, await file.update(readFileSync(path, 'utf8')));
    } catch (cause) {
      throw new Error(`cannot generate ${file.path}`, { cause });
    }
  }
}
