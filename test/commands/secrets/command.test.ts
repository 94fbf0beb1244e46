import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { isAgeFile } from '../../../lib/secrets/age.ts';
import { findAgeValues } from '../../../lib/secrets/vars-text.ts';
import { ageBlock } from '../../support/age-identities.ts';
import { captureBadInput, createProject, decryptText, mine, mode, other } from './project.ts';

describe('keygen', () => {
  test('creates a working identity in a private file and directory', async () => {
    const { at, run, read } = createProject({ input: 'sesame' });
    const recipient = await run('keygen');
    expect(recipient).toMatch(/^age1[0-9a-z]{58}\n$/);
    expect(mode(at('.config/konverge/age.txt'))).toBe('600');
    expect(mode(at('.config/konverge'))).toBe('700');
    const text = read('.config/konverge/age.txt');
    expect(text).toContain(`# public key: ${recipient}`);
    const key = /^AGE-SECRET-KEY-1\w+$/m.exec(text)?.[0] ?? '';
    const [value] = findAgeValues(`a: ${await run('encrypt', '-r', recipient.trim())}`, 'f');
    expect(await decryptText(value?.armored ?? '', { ...mine, key })).toBe('sesame');
  });

  test("does not name the top list for another environment's key", async () => {
    const { at, run, messages } = createProject();
    await run('keygen', at('production.txt'));
    expect(messages.join('\n')).not.toContain(at('.age-recipients'));
  });

  test('never overwrites an existing file', async () => {
    const { at, run, read } = createProject({ files: { 'mine.txt': 'precious' } });
    expect(await captureBadInput(run('keygen', at('mine.txt')))).toContain('mine.txt already exists');
    expect(read('mine.txt')).toBe('precious');
  });
});

describe('pubkey', () => {
  test('prints the key that keygen has printed, as the refusal of keygen advises', async () => {
    const { run } = createProject({ env: { KONVERGE_AGE_IDENTITY: '' } });
    const printed = await run('keygen');
    const [, file] = /secrets pubkey (\S+);/.exec(await captureBadInput(run('keygen')));
    expect([await run('pubkey'), await run('pubkey', file)]).toEqual([printed, printed]);
  });

  test('prints the keys of the environment, unless it is given a file', async () => {
    const { run } = createProject({ env: { KONVERGE_AGE_IDENTITY: `${mine.key}\n${other.key}` } });
    expect(await run('pubkey')).toBe(`${mine.recipient}\n${other.recipient}\n`);
    expect(await captureBadInput(run('pubkey', '/nowhere.txt'))).toContain('/nowhere.txt does not exist');
  });
});

describe('encrypt', () => {
  test.each([
    ['one line loses its newline', 'open-sesame\n', 'open-sesame'],
    ['one line without a newline', 'open-sesame', 'open-sesame'],
    ['several lines are kept', 'one\ntwo\n', 'one\ntwo\n'],
  ])('prints standard input as an encrypted block: %s', async (_, input, value) => {
    const printed = await createProject({ input }).run('encrypt');
    expect(printed).toMatch(/^!age \|\n {2}-----BEGIN AGE ENCRYPTED FILE-----\n/);
    expect(await decryptText(findAgeValues(`a: ${printed}`, 'f')[0]?.armored ?? '')).toBe(value);
    expect(printed).not.toContain('sesame');
  });

  test('prompts twice in a terminal and rejects a mismatch', async () => {
    const { run, messages } = createProject({ replies: ['open-sesame', 'open-sesame'] });
    const printed = await run('encrypt', '-r', other.recipient);
    expect(messages).toEqual(['Value (not shown): ', 'Repeat the value: ']);
    expect(await decryptText(findAgeValues(`a: ${printed}`, 'f')[0]?.armored ?? '', other)).toBe('open-sesame');
    const twice = createProject({ replies: ['open-sesame', 'open-sesane'] });
    expect(await captureBadInput(twice.run('encrypt'))).toContain('do not match');
  });

  test('--in preserves comments, other values and the file mode', async () => {
    const text = '# top\na: 1 # one\nm:\n  pass: !env P # why\n';
    const { at, run, read } = createProject({ files: { 'group_vars/all.yaml': text }, input: 'open-sesame\n' });
    chmodSync(at('group_vars/all.yaml'), 0o640);
    await run('encrypt', '--in', at('group_vars/all.yaml'), '--key', 'm.pass');
    const after = read('group_vars/all.yaml');
    expect(after).toMatch(/^# top\na: 1 # one\nm:\n {2}pass: !age \| # why\n {4}-----BEGIN/);
    expect(await decryptText(findAgeValues(after, 'f')[0]?.armored ?? '')).toBe('open-sesame');
    expect(mode(at('group_vars/all.yaml'))).toBe('640');
    expect(readdirSync(at('group_vars'))).toEqual(['all.yaml']);
  });

  test.each([
    ["another's key", {}],
    ['a user without an identity', { KONVERGE_AGE_IDENTITY: '' }],
  ])('keeps the plain file for %s', async (_, env) => {
    const { at, run, read, messages } = createProject({ files: { 'group_vars/all.yaml': 'a: 1\n' }, env });
    await run('encrypt', at('group_vars/all.yaml'), '-r', other.recipient);
    expect(read('group_vars/all.yaml')).toBe('a: 1\n');
    expect(messages.join('\n')).toContain('Delete the unencrypted');
  });

  test('deletes a link, but not its target', async () => {
    const { at, run, read, messages } = createProject({ files: { 'team.yaml': 'a: 1\n' } });
    symlinkSync('../team.yaml', at('group_vars/all.yaml'));
    await run('encrypt', at('group_vars/all.yaml'));
    expect([readdirSync(at('group_vars')), read('team.yaml')]).toEqual([['all.yaml.age'], 'a: 1\n']);
    expect(messages.join('\n')).toContain('team.yaml is still unencrypted');
  });

  test('encrypts a whole file, but not twice', async () => {
    const { at, run, read, messages } = createProject({ files: { 'group_vars/all.yaml': 'a: open-sesame\n' } });
    await run('encrypt', at('group_vars/all.yaml'));
    expect(await decryptText(read('group_vars/all.yaml.age'))).toBe('a: open-sesame\n');
    expect(messages.join('\n')).toMatch(/Deleted \S+all\.yaml\./);
    expect(readdirSync(at('group_vars'))).toEqual(['all.yaml.age']);
    writeFileSync(at('group_vars/all.yaml'), 'a: 1\n');
    expect(await captureBadInput(run('encrypt', at('group_vars/all.yaml')))).toContain('all.yaml.age already exists');
    expect(await captureBadInput(run('encrypt', at('group_vars/all.yaml.age')))).toContain('is already encrypted');
  });

  test.each([
    [['x', '--key', 'a'], '(x) cannot be combined with --in or --key'],
    [['--key', 'a'], '--key requires --in → run, for example, secrets encrypt --in '],
    [['--in', 'f.yaml'], '--in requires --key'],
    [['a', 'b'], "unexpected argument 'b'"],
    [['--resipient', 'x'], "unknown option '--resipient' → did you mean --recipient?"],
    [['-r', 'age1invalid'], "--recipient: 'age1invalid' is not a valid recipient"],
    [['-r', 'ssh-ed25519 AAAA'], 'SSH keys are not supported'],
    [['-r', mine.key], '--recipient: found an identity'],
    [['/nowhere.yaml'], '/nowhere.yaml cannot be read'],
    [['--in', '/nowhere.yaml', '--key', 'a'], '/nowhere.yaml cannot be read'],
    [[], 'standard input is empty'],
  ])('%j is refused', async (args, expected) => {
    const refused = await captureBadInput(createProject().run('encrypt', ...args));
    expect(refused).toContain(expected);
    expect(refused).not.toContain(mine.key);
  });

  test('rejects an empty or invalid recipients file', async () => {
    expect(await captureBadInput(createProject({ files: { '.age-recipients': '# none\n' } }).run('encrypt'))).toMatch(
      /no recipients .* → use --recipient age1…, .*\.age-recipients/,
    );
    const { run } = createProject({ files: { '.age-recipients': `${mine.recipient}\nage1x\n` } });
    expect(await captureBadInput(run('encrypt'))).toMatch(/\.age-recipients:2: 'age1x' is not a valid recipient/);
  });
});

describe('edit', () => {
  const encryptedFiles = async (text = 'a: 1\n') => ({ 'group_vars/all.yaml.age': await mine.encrypt(text) });
  /** Writes a stub editor that records the draft's path and permissions, and then runs `action`. */
  function writeEditor(action: string): string {
    const folder = mkdtempSync(join(tmpdir(), 'konverge-editor-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const file = join(folder, 'editor.mjs');
    const prelude = `import fs from 'node:fs'; import { dirname } from 'node:path'; const draft = process.argv[2];
      const mode = (path) => (fs.statSync(path).mode & 0o777).toString(8);
      fs.appendFileSync(process.argv[1] + '.notes', draft + ' ' + mode(draft) + ' ' + mode(dirname(draft)) + '\\n');\n`;
    writeFileSync(file, prelude + action);
    return file;
  }

  test('opens a private in-memory draft and encrypts the result', async () => {
    const editor = writeEditor("fs.appendFileSync(draft, 'b: 2\\n')");
    const { at, run, read } = createProject({
      files: await encryptedFiles(),
      env: { EDITOR: `${process.execPath} ${editor}` },
    });
    chmodSync(at('group_vars/all.yaml.age'), 0o640);
    expect(await run('edit', at('group_vars/all.yaml.age'))).toContain('saved and encrypted for 1 key');
    expect(await decryptText(read('group_vars/all.yaml.age'))).toBe('a: 1\nb: 2\n');
    expect(mode(at('group_vars/all.yaml.age'))).toBe('640');
    const [draft = '', ...modes] = readFileSync(`${editor}.notes`, 'utf8').trim().split(' ');
    expect(modes).toEqual(['600', '700']);
    expect(draft).toMatch(existsSync('/dev/shm') ? /^\/dev\/shm\/.*\/all\.yaml$/ : /\/all\.yaml$/);
    expect(existsSync(join(draft, '..'))).toBe(false);
  });

  test('leaves the file alone when nothing was changed, or the editor failed', async () => {
    const { at, run, read } = createProject({ files: await encryptedFiles(), env: { EDITOR: 'true' } });
    const before = read('group_vars/all.yaml.age');
    expect(await run('edit', at('group_vars/all.yaml.age'))).toContain('nothing was changed');
    const failing = createProject({ files: await encryptedFiles(), env: { EDITOR: 'false' } });
    expect(await captureBadInput(failing.run('edit', failing.at('group_vars/all.yaml.age')))).toContain(
      "'false' failed (exit 1)",
    );
    expect(read('group_vars/all.yaml.age')).toBe(before);
  });

  test('reports invalid YAML and lets the user edit again or discard it', async () => {
    // The first edit writes invalid YAML, and the second valid YAML.
    const EDITOR = `${process.execPath} ${writeEditor(`const text = fs.readFileSync(draft, 'utf8');
      fs.writeFileSync(draft, text.includes('[') ? 'a: 2\\n' : 'a: [\\n')`)}`;
    const options = { files: await encryptedFiles(), env: { EDITOR } };
    const again = createProject({ ...options, replies: [''] });
    await again.run('edit', again.at('group_vars/all.yaml.age'));
    expect(again.messages[0]).toContain('all.yaml:2:1  invalid YAML');
    expect(await decryptText(again.read('group_vars/all.yaml.age'))).toBe('a: 2\n');
    const discarded = createProject({ ...options, replies: ['n'] });
    expect(await captureBadInput(discarded.run('edit', discarded.at('group_vars/all.yaml.age')))).toContain(
      'nothing was changed',
    );
    expect(await decryptText(discarded.read('group_vars/all.yaml.age'))).toBe('a: 1\n');
    const noTerminal = createProject(options);
    expect(await captureBadInput(noTerminal.run('edit', noTerminal.at('group_vars/all.yaml.age')))).toContain(
      'invalid YAML',
    );
  });

  test('rejects a plain, missing or undecryptable file', async () => {
    const files = { 'group_vars/all.yaml': 'a: 1\n', 'group_vars/web.yaml.age': await other.encrypt('a: 1\n') };
    const { at, run } = createProject({ files });
    expect(await captureBadInput(run('edit', at('group_vars/all.yaml')))).toContain(
      'is not an encrypted file → edit it directly',
    );
    expect(await captureBadInput(run('edit', at('group_vars/web.yaml.age')))).toContain(
      'is not encrypted for your age identity',
    );
    expect(await captureBadInput(run('edit'))).toMatch(/^missing file name → .*secrets edit group_vars/);
    expect(await captureBadInput(run('edit', at('none.age')))).toContain('cannot be read');
  });
});

describe('rekey', () => {
  const files = async () => ({
    'group_vars/all.yaml': `# top\nname: x # keep\npass: ${ageBlock(await mine.encrypt('open-sesame'), 6)}\nlast: 1\n`,
    'group_vars/web.yaml.age': await mine.encrypt(`inner: ${ageBlock(await mine.encrypt('within'))}`),
    'group_vars/plain.yaml': 'a: 1\n',
  });

  test('re-encrypts all values and files for the current recipients, and changes nothing else', async () => {
    const { run, read } = createProject({
      files: { ...(await files()), '.age-recipients': `${mine.recipient}\n${other.recipient}\n` },
    });
    expect(await run('rekey')).toMatch(
      /all\.yaml: 1 value\n.*web\.yaml\.age: 1 value\nre-encrypted for 2 keys in \S+\/\.age-recipients\n$/,
    );
    const all = read('group_vars/all.yaml');
    expect(all).toMatch(
      /^# top\nname: x # keep\npass: !age \|\n {6}-----BEGIN[^#]*-----END AGE ENCRYPTED FILE-----\n\nlast: 1\n$/,
    );
    const [value] = findAgeValues(all, 'f');
    expect(await decryptText(value?.armored ?? '', other)).toBe('open-sesame');
    expect(await decryptText(value?.armored ?? '')).toBe('open-sesame');
    const [inner] = findAgeValues(await decryptText(read('group_vars/web.yaml.age'), other), 'f');
    expect(await decryptText(inner?.armored ?? '', other)).toBe('within');
    expect(read('group_vars/plain.yaml')).toBe('a: 1\n');
  });

  test('covers host_vars, subdirectories and UTF-16, and refuses to damage another encoding', async () => {
    const { at, run, read } = createProject();
    const text = `# é\npass: ${ageBlock(await mine.encrypt('open-sesame'))}`;
    mkdirSync(at('host_vars/web1'), { recursive: true });
    writeFileSync(at('host_vars/web1/vault'), `\uFEFF${text}`, 'utf16le');
    writeFileSync(at('group_vars/plain.yaml'), '# é\n', 'latin1');
    expect(await run('rekey')).toMatch(/web1\/vault: 1 value\n/);
    expect(read('host_vars/web1/vault')).toMatch(/^# é\npass: !age/);
    writeFileSync(at('group_vars/all.yaml'), text, 'latin1');
    expect(await captureBadInput(run('rekey'))).toContain('all.yaml:1 is not valid UTF-8');
    writeFileSync(at('group_vars/all.yaml'), Buffer.concat([Buffer.from(text, 'utf16le'), Buffer.from('a: 1\n')]));
    expect(await captureBadInput(run('rekey'))).toContain('UTF-16');
  });

  test('writes nothing if one value cannot be decrypted', async () => {
    const { run, read } = createProject({
      files: { ...(await files()), 'group_vars/zz.yaml': `a: ${ageBlock(await other.encrypt('x'))}` },
    });
    const before = read('group_vars/all.yaml');
    expect(await captureBadInput(run('rekey'))).toMatch(
      /zz\.yaml:1 {2}is not encrypted for your age identity.*; nothing was written/,
    );
    expect(read('group_vars/all.yaml')).toBe(before);
  });

  test('reports a directory without secrets and rejects a missing one', async () => {
    const { at, run } = createProject({ files: { 'group_vars/all.yaml': 'a: 1\n' } });
    expect(await run('rekey', at('group_vars'))).toMatch(/^nothing in .* is encrypted\n$/);
    expect(await captureBadInput(run('rekey', '/nowhere'))).toContain('/nowhere cannot be read');
  });
});

test('show prints one encrypted value, and explains any other key', async () => {
  const { at, run } = createProject({
    files: {
      'a.yaml': `plain: 1\nusers:\n  - a.b: ${ageBlock(await mine.encrypt('open-sesame'), 6)}theirs: ${ageBlock(await other.encrypt('x'))}`,
      'b.yaml.age': await mine.encrypt('pin: 0120\nkey: "two\\nlines"\n'),
    },
  });
  const show = (file, key) => run('show', '--in', at(file), '--key', key);
  expect(await show('a.yaml', 'users.0."a.b"')).toBe('open-sesame\n');
  expect(await show('b.yaml.age', 'pin')).toBe('0120\n');
  expect(await show('b.yaml.age', 'key')).toBe('two\nlines');
  expect(await captureBadInput(show('a.yaml', 'theirs'))).toContain('is not encrypted for your age identity');
  expect(await captureBadInput(show('a.yaml', 'plain'))).toContain('plain is not a single encrypted value');
  expect(await captureBadInput(show('a.yaml', 'nope'))).toContain('nope is not set');
  expect(await captureBadInput(run('show', 'a.yaml'))).toContain('show takes --in FILE and --key PATH');
});

describe('help', () => {
  const run = (...args: string[]) => createProject().run(...args);

  test.each([
    ['--help'],
    ['keygen', '-h'],
    ['encrypt', '--help'],
    ['edit', '--help'],
    ['rekey', '--help'],
    ['show', '-h'],
    ['pubkey', '-h'],
    ['generate', '-h'],
    ['ca', '-h'],
  ])('%s %s fits one screen and starts with the usage', async (...args) => {
    const lines = (await run(...args)).split('\n');
    expect(lines.length).toBeLessThanOrEqual(50);
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(100);
    expect(lines[0]).toMatch(/^Usage: secrets /);
  });

  test('a missing or unknown subcommand is rejected with a hint', async () => {
    expect(await captureBadInput(run())).toContain('secrets --help');
    expect(await captureBadInput(run('encrpyt'))).toBe("unknown command 'encrpyt' → did you mean 'encrypt'?");
    expect(await captureBadInput(run('zzz'))).toContain('keygen, encrypt, edit, rekey');
  });
});

test('isAgeFile detects armored and binary headers', async () => {
  expect(isAgeFile(Buffer.from(await mine.encrypt('x')))).toBe(true);
  expect(isAgeFile(Buffer.from('age-encryption.org/v1\n-> X25519'))).toBe(true);
  expect(isAgeFile(Buffer.from('a: age-encryption.org/v1\n'))).toBe(false);
});
