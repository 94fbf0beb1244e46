import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { z } from 'zod';
import { unsupportedVars } from '../commands/import-kubespray/unsupported-vars.ts';
import { varMappings } from '../commands/import-kubespray/var-mappings.ts';
import { clusterVars } from '../entries/cluster.ts';
import { varsJsonSchema } from '../lib/internal.ts';
import { declaredTests } from './evidence/declarations.ts';
import { evidencePage } from './evidence/page.ts';
import { readResults } from './evidence/results.ts';
import { hostPathsTable } from './host-paths.ts';
import { groupBy, markdownTable, replaceSection } from './markdown.ts';
import { loadRoleSchema, rolesWithPage } from './roles.ts';
import { findSharedVars, formatRoleVars, type OtherTable, type TopLevelVar, toTopLevelVars } from './shared-vars.ts';
import { formatVarRows, mergeRepeatedRows, type Row, varRows } from './vars-table.ts';

// `npm run generate`: rewrites the files and tables that are derived from the source.

export interface GeneratedFile {
  /** Relative to the repository. */
  readonly path: string;
  /** Returns the up-to-date content, given the current one. */
  update(current: string): string | Promise<string>;
}

/** A top-level map with fewer rows than this is listed under "Other vars". */
const minimumRows = 3;

const groupVars = Object.entries(clusterVars.shape).map(([name, schema]) => ({
  name,
  rows: varRows(z.strictObject({ [name]: schema })),
}));

/** Returns one table for each large top-level map of the group vars, and one for all other vars. */
function groupVarsTables(): string {
  const groups = groupVars.map(({ name, rows }) => ({
    name,
    rows: mergeRepeatedRows(rows),
  }));
  const others = groups.filter(({ rows }) => rows.length < minimumRows).flatMap(({ rows }) => rows);
  return [...groups.filter(({ rows }) => rows.length >= minimumRows), { name: 'Other vars', rows: others }]
    .map(({ name, rows }) => `### ${name}\n\n${formatVarRows(rows)}`)
    .join('\n\n');
}

const code = (text: string): string => `\`${text}\``;

/** Returns the targets of one Kubespray var. Targets with the same remark share it. */
function describeTargets(mappings: typeof varMappings): string {
  return groupBy(mappings, ({ remark = '' }) => remark)
    .map(([remark, same]) => `${same.map(({ to }) => code(to)).join(', ')}${remark === '' ? '' : ` (${remark})`}`)
    .join('; ');
}

const mappingsTable = markdownTable([
  ['Kubespray', 'konverge'],
  ...groupBy(varMappings, ({ from }) => from).map(([from, mappings]) => [code(from), describeTargets(mappings)]),
]);

const unsupportedTable = markdownTable([
  ['Kubespray', 'Alternative'],
  ...groupBy(unsupportedVars, ({ alternative }) => alternative).map(([alternative, vars]) => [
    vars.map(({ name }) => code(name)).join(', '),
    alternative,
  ]),
]);

const sharedVarsPage = 'docs/reference/role-vars.md';

const loadRoleRows = async (role: string): Promise<readonly Row[]> => varRows(await loadRoleSchema(role));

let sharedVars: Promise<readonly TopLevelVar[]> | undefined;

function loadSharedVars(): Promise<readonly TopLevelVar[]> {
  sharedVars ??= Promise.all(rolesWithPage().map(loadRoleRows)).then(findSharedVars);
  return sharedVars;
}

async function sharedVarsTable(): Promise<string> {
  const sharedRows = (await loadSharedVars()).flatMap(({ rows }) => rows);
  return formatVarRows(sharedRows);
}

/** The maps of the group vars that have a table of their own, with the names that a role would give their keys. */
const groupVarsAsTables: readonly OtherTable[] = groupVars.flatMap(({ name, rows }) => {
  if (mergeRepeatedRows(rows).length < minimumRows) return [];
  const keyRows = rows.flatMap((row) => {
    const [path = ''] = row.names;
    return path.startsWith(`${name}.`) ? [{ ...row, names: [path.slice(name.length + 1)] }] : [];
  });
  const label = `As in the group var [${code(name)}](../../docs/reference/variables.md#${name.toLowerCase()})`;
  return [{ label, vars: toTopLevelVars(keyRows) }];
});

async function roleVarsSection(role: string): Promise<string> {
  const shared = { label: `[Shared vars](../../${sharedVarsPage})`, vars: await loadSharedVars() };
  return formatRoleVars(await loadRoleRows(role), [shared, ...groupVarsAsTables]);
}

export const generatedFiles: readonly GeneratedFile[] = [
  {
    path: 'docs/reference/variables.md',
    update: (page) => replaceSection(page, 'vars', groupVarsTables()),
  },
  {
    path: 'docs/migrating/kubespray.md',
    update: (page) => replaceSection(replaceSection(page, 'mappings', mappingsTable), 'unsupported', unsupportedTable),
  },
  { path: 'docs/evidence.md', update: (page) => evidencePage(page, declaredTests(), readResults()) },
  { path: 'docs/security.md', update: (page) => replaceSection(page, 'paths', hostPathsTable) },
  { path: sharedVarsPage, update: async (page) => replaceSection(page, 'vars', await sharedVarsTable()) },
  ...rolesWithPage().map((role) => ({
    path: `roles/${role}/README.md`,
    update: async (page: string) => replaceSection(page, 'vars', await roleVarsSection(role)),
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
