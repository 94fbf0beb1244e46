// Writes the index.ts of a port. It converts no task.

import type { RoleOutline } from '../../lib/ansible/steps/events.ts';
import {
  listTaskTags,
  listYamlFiles,
  type RoleTasks,
  readRoleFile,
  readRoleTasks,
  type TaskText,
} from '../../lib/ansible/steps/role-tasks.ts';
import { listDifferences } from './differences.ts';
import { indent, type PortNames, toComment, toList, toLiteral } from './source-text.ts';

/** `path` is that of the new file, as the user sees it. */
export function buildRoleFile(role: RoleOutline, schema: readonly string[], names: PortNames, path: string): string {
  const tasks = readRoleTasks(role.path);
  const tags = listTaskTags(tasks);
  const hasSecrets = schema.some((line) => line.includes('secretString()'));
  const hasTemplates = role.templates.some((template) => /^(?:templates|files)\//.test(template.path));
  const context = ['ensure', ...(hasTemplates ? ['template'] : []), ...(tags.length > 0 ? ['isSelected'] : [])];
  return [
    '// Modules and their equivalents: node_modules/konverge/docs/migrating/ansible-equivalents.md',
    `import { defineRole, ${hasSecrets ? 'secretString, ' : ''}z } from 'konverge';`,
    ...(hasTemplates ? ["import { jinja } from 'konverge/ansible';"] : []),
    '',
    `export const ${names.vars} = z.object({`,
    ...indent(schema),
    '});',
    '',
    `export const ${names.role} = defineRole({`,
    `  name: ${toLiteral(names.name)},`,
    '  dir: import.meta.dirname,',
    `  vars: ${names.vars},`,
    ...(tags.length > 0 ? [`  taskTags: [${toList(tags)}],`] : []),
    '  // Delete `refuse` when every task and TODO is done.',
    '  refuse: () => [',
    '    {',
    `      message: ${toLiteral(`the port of ${role.name} is not finished`)},`,
    `      fix: ${toLiteral(`port the tasks in ${path}, and then delete \`refuse\` there`)},`,
    '    },',
    '  ],',
    `  async run({ ${context.join(', ')} }, vars) {`,
    ...indent(listBodyLines(role, tasks, tags.length > 0), 4),
    '  },',
    '});',
    '',
  ].join('\n');
}

function listBodyLines(role: RoleOutline, { main, others }: RoleTasks, hasTags: boolean): readonly string[] {
  const varsFiles = listYamlFiles(role.path, 'vars');
  const handlers = listYamlFiles(role.path, 'handlers').flatMap((file) => [
    ...toComment(`TODO: the handlers in ${file}. Use restartOn, reloadOn or onChange.`),
    ...toComment(trimYaml(readRoleFile(role.path, file))),
  ]);
  const todo = (text: string, items: readonly string[]): readonly string[] =>
    items.length === 0 ? [] : toComment(`TODO: ${text} ${items.join(', ')}`);
  const sections = [
    [
      ...todo('these dependencies stay in the Ansible step, so check the order:', role.dependencies),
      ...todo('copy the values that the tasks and templates need from', varsFiles),
    ],
    formatTasks(main, hasTags),
    others.length === 0 ? [] : ['// TODO: tasks/main.yml includes none of the following files by a literal name.'],
    formatTasks(others, hasTags),
    handlers,
  ];
  return joinSections(sections);
}

const joinSections = (sections: readonly (readonly string[])[]): readonly string[] =>
  sections.filter((lines) => lines.length > 0).flatMap((lines, i) => (i === 0 ? lines : ['', ...lines]));

const trimYaml = (text: string): string =>
  text
    .replace(/^---[ \t]*\r?\n/m, '')
    .replace(/^\s*\n/, '')
    .trimEnd();

/** Neighbours with the same tags share one condition. */
function formatTasks(tasks: readonly TaskText[], hasTags: boolean): readonly string[] {
  const groups: { readonly condition: string; readonly comments: (readonly string[])[] }[] = [];
  for (const [i, { file, text, tagLists, keys }] of tasks.entries()) {
    const condition = [...new Set(tagLists.map((tags) => `isSelected(${toList(tags)})`))].join(' && ');
    if (groups.at(-1)?.condition !== condition) groups.push({ condition, comments: [] });
    const heading = tasks[i - 1]?.file === file ? [] : [`${file}:`];
    groups.at(-1)?.comments.push([...heading, trimYaml(text), ...listDifferences(keys)].flatMap(toComment));
  }
  return joinSections(
    groups.map(({ condition, comments }) =>
      hasTags ? [`if (${condition}) {`, ...indent(joinSections(comments)), '}'] : joinSections(comments),
    ),
  );
}
