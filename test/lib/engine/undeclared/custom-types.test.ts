import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { noHooks } from '../../../../lib/cli/hooks.ts';
import { command, defineSubjectType, type Subject, sh } from '../../../../lib/index.ts';
import { formatRemovalLine } from '../../../../lib/report/undeclared.ts';
import { createMachine, createProject, role } from './project.ts';

/** The server is a directory with a file for each subject. Without the directory, it gives no answer. */
const exists = ({ name, details: { server = '' } = {} }: Subject) => ({
  script: sh`[ ! -d ${server} ] || { [ -e ${server}/${name} ] && echo yes || echo no; }`,
  parse: (out: Buffer) => (out.length === 0 ? undefined : out.toString() === 'yes\n'),
});

defineSubjectType({ type: 'account', exists, removeAfter: ['store'] });
defineSubjectType({ type: 'store', exists, removeAfter: ['right'], manualRemoval: ({ name }) => `dropstore ${name}` });
defineSubjectType({ type: 'right', exists, belongsTo: ({ name }, other) => name === `of-${other.name}` });

async function setUp(hooks = noHooks) {
  const [{ path, records }, run] = [await createMachine(), await createProject({ hooks })];
  const server = path('server');
  mkdirSync(server);

  const declare = (type: string, name: string, removal = `${type}Absent('${name}')`) => ({
    ...command(name, { unless: sh`test -e ${server}/${name}`, run: sh`: >${server}/${name}` }),
    traits: { subjects: [{ type, name, removal, details: { server } }] },
  });
  const listLines = async () => ((await run([role('app')])).undeclared ?? []).map(formatRemovalLine);
  return { server, records, run, declare, listLines };
}

test('subjects have an origin, are listed in the order of their types, and are forgotten once they are gone', async () => {
  const { server, run, declare, listLines } = await setUp();
  writeFileSync(join(server, 'old'), '');
  await run([
    role('app', declare('account', 'a'), declare('account', 'old'), declare('store', 'm', ''), declare('right', 'z')),
  ]);

  expect(await listLines()).toEqual([
    "rightAbsent('z'), // right z",
    '// store m: remove it with dropstore m',
    "accountAbsent('a'), // account a",
    "// accountAbsent('old'), // account old (it was there before its first declaration)",
  ]);

  for (const name of ['a', 'old', 'm']) rmSync(join(server, name));
  expect(await listLines()).toEqual(["rightAbsent('z'), // right z"]);

  rmSync(server, { recursive: true });
  expect(await listLines()).toEqual(["// rightAbsent('z'), // right z (konverge cannot tell whether it still exists)"]);
});

test('what was found is code if it belongs to a leftover that konverge has created', async () => {
  const { server, run, declare, listLines } = await setUp();
  for (const name of ['of-a', 'of-b']) writeFileSync(join(server, name), '');
  await run([role('app', declare('account', 'a'), declare('right', 'of-a'), declare('right', 'of-b'))]);

  expect(await listLines()).toEqual([
    "rightAbsent('of-a'), // right of-a",
    "// rightAbsent('of-b'), // right of-b (it was there before its first declaration)",
    "accountAbsent('a'), // account a",
  ]);
});

test("a type's own command replaces a recorded removal that is no code", async () => {
  const { run, declare, listLines } = await setUp();
  await run([role('app', declare('store', 'm', 'rm -r m'))]);

  expect(await listLines()).toEqual(['// store m: remove it with dropstore m']);
});

test('the types of leftovers are loaded before they are probed', async () => {
  const loadSubjectTypes = vi.fn(async (_types: readonly string[]) => defineSubjectType({ type: 'late', exists }));
  const { records, run, declare, listLines } = await setUp({ ...noHooks, loadSubjectTypes });
  await run([role('app', declare('right', 'z'))]);
  expect(loadSubjectTypes).not.toHaveBeenCalled();

  const record = join(records, readdirSync(records)[0] ?? '');
  writeFileSync(record, readFileSync(record, 'utf8').replaceAll('right', 'late'));

  expect(await listLines()).toEqual(["lateAbsent('z'), // late z"]);
  expect(loadSubjectTypes).toHaveBeenCalledExactlyOnceWith(['late']);
});

test('types that must each be removed after the other are refused', () => {
  expect(() => defineSubjectType({ type: 'right', removeAfter: ['account'] })).toThrow('right and account must each');
});
