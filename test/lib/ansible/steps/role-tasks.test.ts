import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readRoleTasks } from '../../../../lib/ansible/steps/role-tasks.ts';
import { createRepository } from '../../../support/ansible-repository.ts';

const main = `---
- &first
  name: first
  tags: a, b

# About the block
- block:
    - import_tasks: parts/static.yml
      tags: [c]
  rescue:
    - { <<: *first, name: rescued }
  tags: outer
- ansible.builtin.include_tasks: { file: dynamic.yml, apply: { tags: applied } }
  tags: [include]
- include_tasks: "{{ os }}.yml"
`;

test('splits the files of a role into tasks, with the tags that Ansible gives them', () => {
  const tasks = readRoleTasks(
    createRepository({
      'tasks/main.yml': main,
      'tasks/parts/static.yml': '[name: one, import_tasks: static.yml]',
      'tasks/dynamic.yml': '- { name: included, tags: 1 }',
      'tasks/Debian.yml': '$ANSIBLE_VAULT;1.1;AES256\n00',
    }),
  );
  expect(tasks.main.map(({ text, tagLists }) => [text.split('\n', 1)[0], tagLists.join(' & ')])).toEqual([
    ['---', 'a,b'],
    ['# About the block', 'outer'],
    ['    - import_tasks: parts/static.yml', 'outer,c'],
    ['[name: one, ', 'outer,c'],
    ['import_tasks: static.yml]', 'outer,c'],
    ['    - { <<: *first, name: rescued }', 'outer,a,b'],
    [expect.stringContaining('dynamic.yml'), 'include'],
    ['- { name: included, tags: 1 }', 'include & applied,1'],
    [expect.stringContaining('{{ os }}'), ''],
  ]);
  expect(tasks.main.flatMap(({ file, text }) => (file === 'tasks/main.yml' ? text : [])).join('')).toBe(main);
  expect(tasks.others).toMatchObject([{ file: 'tasks/Debian.yml', tagLists: [[]] }]);
});

test('a task file that is not text is an error, not a file without tasks', () => {
  const role = createRepository({ 'tasks/main.yml': '' });
  writeFileSync(join(role, 'tasks/main.yml'), '- name: caf\xe9\n  ping:\n', 'latin1');
  expect(() => readRoleTasks(role)).toThrow(/tasks\/main\.yml.*UTF-8/);
});

test("the hidden files of macOS and of an editor are not among a role's tasks", () => {
  const role = createRepository({ 'tasks/main.yml': '- ping:\n', 'tasks/._main.yml': '\0\x05\x16\x07' });
  symlinkSync('ada@laptop.4711', join(role, 'tasks/.#main.yml'));
  expect(readRoleTasks(role)).toMatchObject({ main: [{ file: 'tasks/main.yml' }], others: [] });
});
