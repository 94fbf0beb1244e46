import { expect, test } from 'vitest';
import { findAgeValues } from '../../../lib/secrets/vars-text.ts';
import { captureBadInput, createProject, decryptText, other } from './project.ts';

const file = 'group_vars/all.yaml';

function projectWith(text, files = {}) {
  const project = createProject({ files: { [file]: text, ...files } });
  const generate = (key = 'db.password', ...flags) =>
    project.run('generate', '--in', project.at(file), '--key', key, ...flags);
  const values = () => findAgeValues(project.read(file), file).map(({ armored }) => armored);
  return { ...project, generate, values };
}

test.each(['', '# top\ndb:\n  name: shop # why\n', 'db:\n  password:\n', "db: { password: '' }\n"])(
  'writes 32 letters and digits to %j, and does not print them',
  async (text) => {
    const { generate, values, messages } = projectWith(text);

    const printed = await generate();

    const password = await decryptText(values()[0]);
    expect(password).toMatch(/^[A-Za-z0-9]{32}$/);
    expect([printed, ...messages].join()).not.toContain(password);
  },
);

test('gives each key its own value, and keeps it when the command is repeated', async () => {
  const { generate, values, read } = projectWith('# top\n');
  await generate('a');
  await generate('b');
  const before = read(file);

  expect(await generate('a')).toContain('a already has a value');
  expect(read(file)).toBe(before);
  expect(await decryptText(values()[0])).not.toBe(await decryptText(values()[1]));
});

test.each([
  ['db:\n  password: plain\n', 'db.password'],
  ['db:\n  password: 0\n', 'db.password'],
  ['db:\n  password: !env PASSWORD\n', 'db.password'],
  ['base: &base { password: plain }\ndb:\n  <<: *base\n', 'db.password'],
  ['base: &base { password: plain }\ndb: *base\n', 'db.password'],
  ['users:\n  - password: plain\n', 'users.0.password'],
])('keeps the value of %j', async (text, key) => {
  const { generate, read } = projectWith(text);

  expect(await generate(key)).toContain('already has a value');
  expect(read(file)).toBe(text);
});

test('--replace changes only that value, and refuses a key that has none', async () => {
  const { generate, values, read } = projectWith('# top\n');
  await generate('a');
  await generate('b');
  const [a, b] = values();

  expect(await generate('a', '--replace')).toContain('a is replaced');
  expect(await decryptText(values()[0])).toMatch(/^[A-Za-z0-9]{32}$/);
  expect(await decryptText(values()[0])).not.toBe(await decryptText(a));
  expect(values()[1]).toBe(b);

  const before = read(file);
  expect(await captureBadInput(generate('c', '--replace'))).toContain('c has no value to replace');
  expect(read(file)).toBe(before);
});

test('encrypts for the nearest list of readers only', async () => {
  const { generate, values } = projectWith('', { 'group_vars/.age-recipients': `${other.recipient}\n` });

  await generate();

  expect(await decryptText(values()[0], other)).toHaveLength(32);
  await expect(decryptText(values()[0])).rejects.toThrow('no identity matched');
});

test.each([
  ['db:\n  password: { a: 1 }\n', 'db.password is a map'],
  ['db:\n  password: [a]\n', 'db.password is a list'],
  ['db: shop\n', 'cannot be set without changing other values'],
  ['db: [\n', 'invalid YAML'],
])('refuses %j, and leaves the file unchanged', async (text, message) => {
  const { generate, read } = projectWith(text);

  expect(await captureBadInput(generate())).toContain(message);
  expect(read(file)).toBe(text);
});

test.each([[[]], [['--key', 'a']], [['--in', file]], [[file, '--in', file, '--key', 'a']]])(
  'refuses the arguments %j',
  async (args) => {
    expect(await captureBadInput(createProject().run('generate', ...args))).toContain('generate takes --in and --key');
  },
);
