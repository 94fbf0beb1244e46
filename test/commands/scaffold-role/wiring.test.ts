import { expect, test } from 'vitest';
import { addImport, addPlays, addRoleVars, importRoleVars, leaveOut } from '../../../commands/scaffold-role/wiring.ts';

test.each([
  ["'a.yml'", "'a.yml', { without: ['new'] }"],
  ['"a.yml", { without: [] }', `"a.yml", { without: ['new'] }`],
  ["'a.yml', { without: [\n'x', // ]\n] }", "'a.yml', { without: [\n'x', 'new', // ]\n] }"],
  ["'a.yml', { name: 'without: [' }", "'a.yml', { without: ['new'], name: 'without: [' }"],
  ["'a.yml', { without: ['new'] }", "'a.yml', { without: ['new'] }"],
  ["'a.yml', { without: ported }", undefined],
  ["'a.yml', options", undefined],
  ['path', undefined],
])('leaves a role out of ansiblePlaybook(%s)', (before, after) => {
  const comment = "// ansiblePlaybook('old.yml')\n";
  expect(leaveOut(`${comment}ansiblePlaybook(${before})`, 0, 'new')).toBe(
    after && `${comment}ansiblePlaybook(${after})`,
  );
});

test('adds plays before or after the play of the step, and the helpers that they need', () => {
  const step = "  // Ansible\n  play(\n    'a (', group('web'), [ansiblePlaybook('a.yml')],\n  ),\n";
  const lines = ["play('b', all, []),"];
  expect(addPlays(`({ group }) => [\n${step}]`, 0, { lines, areFirst: true })).toBe(
    `({ group, all }) => [\n  ${lines[0]}\n${step}]`,
  );
  expect(addPlays(`({ all, group }) => [\n${step}]`, 0, { lines, areFirst: false })).toBe(
    `({ all, group }) => [\n${step}  ${lines[0]}\n]`,
  );
  expect(addPlays(`(cluster) => [\n${step}]`, 0, { lines, areFirst: true })).toBeUndefined();
});

test.each([
  ["repository: '.',\n", expect.stringMatching(/^repository: '.',\n\/\/.*\nroleVars: \[\n {2}b,\n\],\n$/)],
  ['roleVars: [\n  a,\n],', 'roleVars: [\n  b,\n  a,\n],'],
  ["repository: '.',\nroleVars,\n", undefined],
  ['fromAnsible(path, options)', undefined],
])('adds vars to %j', (before, after) => {
  expect(addRoleVars(before, ['b,'])).toEqual(after);
});

test('adds no import of a name that the file uses', () => {
  expect(addImport("import { a } from 'a';\n", ['a'], 'b.ts')).toBeUndefined();
  expect(importRoleVars("import { ansiblePlaybook } from 'a';\nconst roleVars = 1;")).toBeUndefined();
});
