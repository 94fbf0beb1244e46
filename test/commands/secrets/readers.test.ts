import { rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { isAgeFile } from '../../../lib/secrets/age.ts';
import { findAgeValues } from '../../../lib/secrets/vars-text.ts';
import { ageBlock, createTestIdentity } from '../../support/age-identities.ts';
import { captureBadInput, createProject, decryptText, mine, other } from './project.ts';

describe('readers', () => {
  const production = 'production/group_vars/all.yaml';
  const both = { KONVERGE_AGE_IDENTITY: `${mine.key}\n${other.key}` };
  const ownList = { 'production/.age-recipients': other.recipient };
  const readersOf = async (text) => {
    const armored = isAgeFile(Buffer.from(text)) ? text : findAgeValues(text, 'f')[0].armored;
    const results = await Promise.allSettled([mine, other].map((identity) => decryptText(armored, identity)));
    return ['mine', 'other'].filter((_, i) => results[i].status === 'fulfilled');
  };

  test('every command encrypts for the nearest list', async () => {
    const files = { ...ownList, [production]: '', 'production/web.yaml': 'a: 1\n', 'group_vars/all.yaml': '' };
    const { at, run, read } = createProject({ files, input: 'open-sesame', env: { ...both, EDITOR: 'sed -i s/1/2/' } });
    const listReaders = () =>
      Promise.all(['group_vars/all.yaml', production, 'production/web.yaml.age'].map((file) => readersOf(read(file))));
    for (const file of [production, 'group_vars/all.yaml']) await run('encrypt', '--in', at(file), '--key', 'token');
    await run('encrypt', at('production/web.yaml'));
    expect(await listReaders()).toEqual([['mine'], ['other'], ['other']]);
    expect(await run('edit', at('production/web.yaml.age'))).toMatch(/1 key in .*production\/\.age-recipients/);
    await run('rekey', at('.'));
    expect(await listReaders()).toEqual([['mine'], ['other'], ['other']]);
  });

  test("host_vars are not encrypted for the top list if the inventory's group_vars have their own", async () => {
    const file = 'production/host_vars/web1.yaml';
    const files = { 'production/group_vars/.age-recipients': other.recipient, [file]: '' };
    const { at, run, read } = createProject({ files, input: 'open-sesame' });
    const encryptValue = () => run('encrypt', '--in', at(file), '--key', 'a');
    expect(await captureBadInput(encryptValue())).toMatch(/applies only to its own folder.* move it to \S*production,/);

    writeFileSync(at('production/.age-recipients'), mine.recipient);
    await encryptValue();
    expect(await readersOf(read(file))).toEqual(['mine']);
  });

  test('an empty or broken list does not yield to the one above', async () => {
    const { at, run } = createProject({ files: { [production]: '', 'production/.age-recipients': '' }, input: 'x' });
    const refusal = () => captureBadInput(run('encrypt', '--in', at(production), '--key', 'a'));
    expect(await refusal()).toContain('no recipients are configured');
    rmSync(at('production/.age-recipients'));
    symlinkSync('missing', at('production/.age-recipients'));
    expect(await refusal()).toContain('no recipients are configured');
  });

  test('a shared file stays shared, and takes no secret through a link with other readers', async () => {
    const { at, run, read } = createProject({ files: { ...ownList, 'team.yaml': '' }, input: 'open-sesame' });
    for (const link of ['production/team.yaml', 'group_vars/all.yaml']) symlinkSync('../team.yaml', at(link));
    symlinkSync('../group_vars', at('production/group_vars'));
    for (const link of ['production/team.yaml', production])
      expect(await captureBadInput(run('encrypt', '--in', at(link), '--key', 'a'))).toMatch(
        /leads to .*team\.yaml, whose readers/,
      );
    await run('encrypt', '--in', at('group_vars/all.yaml'), '--key', 'a');
    expect(await readersOf(read('team.yaml'))).toEqual(['mine']);
  });

  test('the real name of a shared file warns, unless its list has the keys of the linking environment', async () => {
    const { at, run, messages } = createProject({ files: { ...ownList, 'vars/web.yaml': '' }, input: 'open-sesame' });
    symlinkSync('../vars', at('production/group_vars'));
    const findWarning = async () => {
      await run('encrypt', '--in', at('vars/web.yaml'), '--key', 'a');
      return messages.splice(0).find((message) => message.includes('leads to'));
    };
    expect(await findWarning()).toContain('production/.age-recipients does NOT apply');
    writeFileSync(at('vars/.age-recipients'), `${mine.recipient}\n${other.recipient}`);
    expect(await findWarning()).toBeUndefined();
  });

  test('a value to paste names its list, but not on standard output', async () => {
    const { run, messages } = createProject({ files: ownList, input: 'open-sesame' });
    expect(await run('encrypt')).toMatch(/^!age \|\n[^]*END AGE ENCRYPTED FILE-----\n$/);
    expect(messages).toEqual([expect.stringMatching(/^Encrypting for 1 key in \S+\/\.age-recipients\. .*--in FILE/)]);
  });

  test('a file outside the project has the list beside it, or else the top list', async () => {
    const second = createProject({ files: { '.age-recipients': other.recipient, 'group_vars/web.yaml': '' } });
    const { run } = createProject({ input: 'open-sesame' });
    const encryptThere = async () => {
      await run('encrypt', '--in', second.at('group_vars/web.yaml'), '--key', 'a');
      return readersOf(second.read('group_vars/web.yaml'));
    };
    expect(await encryptThere()).toEqual(['other']);
    rmSync(second.at('.age-recipients'));
    expect(await encryptThere()).toEqual(['mine']);
  });

  test('a file outside the project is refused if only its link has a list, until the list is beside it', async () => {
    const second = createProject({ files: { 'group_vars/web.yaml': '' } });
    const { at, run } = createProject({ files: ownList, input: 'open-sesame' });
    rmSync(second.at('.age-recipients'));
    symlinkSync(second.at('group_vars'), at('production/group_vars'));
    const encryptThere = () => run('encrypt', '--in', second.at('group_vars/web.yaml'), '--key', 'a');

    const [, advised] = /make (\S+) a link/.exec(await captureBadInput(encryptThere()));
    symlinkSync(at('production/.age-recipients'), advised);
    await encryptThere();
    expect(await readersOf(second.read('group_vars/web.yaml'))).toEqual(['other']);
  });

  test('a list above both the project and a file outside it is refused', async () => {
    const files = { 'project/.age-recipients': other.recipient, 'shared/web.yaml': '' };
    const { at, run } = createProject({ files, folder: 'project' });
    expect(await captureBadInput(run('encrypt', at('shared/web.yaml')))).toContain('is also above the project');
  });

  test.each([
    ['.age-recipient', 'is misspelled'],
    ['Age_Recipients.txt', 'is misspelled'],
    ['.age-recipients.bak', 'not refused'],
    ['.age-recipients~', 'not refused'],
    ['.age-recipients.example', 'not refused'],
  ])('%s with other keys: %s', async (name, expected) => {
    const { at, run } = createProject({ files: { [production]: '', [`production/${name}`]: other.recipient } });
    expect(await captureBadInput(run('encrypt', at(production)))).toContain(expected);
  });

  test('rekey names what it leaves out, also if its own folders have no secret, but no backup', async () => {
    const files = {
      ...ownList,
      [production]: `a: ${ageBlock(await other.encrypt('x'))}`,
      'backups/lab-2026-12-19T183012Z.tgz.age': await mine.encrypt('x'),
    };
    const { at, run, messages } = createProject({ files });
    symlinkSync('../../missing/host_vars', at('production/host_vars'));

    expect(await run('rekey')).toMatch(/^nothing in/);
    expect(messages).toEqual([
      expect.stringContaining('NOT re-encrypted'),
      expect.stringMatching(/secrets rekey \S+\/production\/group_vars$/),
      expect.stringMatching(/all\.yaml, for the keys in \S+\/production\/\.age-recipients$/),
      expect.stringMatching(/cannot be read.*production\/host_vars$/),
    ]);
  });

  test('the fix for a value of other readers names their list and its folder', async () => {
    const files = { ...ownList, [production]: `a: ${ageBlock(await other.encrypt('x'))}` };
    const { at, run } = createProject({ files });
    const { details } = await run('rekey', at('production')).catch((error) => error);
    expect(details.fix).toMatch(/production\/\.age-recipients and run .* rekey \S+\/production\/group_vars`$/);
  });

  test('rekey hands data over to a list without your key, and warns of that', async () => {
    const files = { [production]: `a: ${ageBlock(await other.encrypt('x'))}` };
    const { at, run, read, messages } = createProject({ files, env: both });
    await run('rekey', at('production'));
    expect(await readersOf(read(production))).toEqual(['mine']);
    expect(messages[0]).toContain(`added:\n  ${mine.recipient}\nYour key that decrypted it is not in`);
  });

  test('rekey adds the keys of a list in a subfolder only if it is given a folder', async () => {
    const file = 'group_vars/all.yaml';
    const list = { 'group_vars/.age-recipients': `${mine.recipient}\n${other.recipient}` };
    const { at, run, read } = createProject({ files: { ...list, [file]: `a: ${ageBlock(await mine.encrypt('x'))}` } });
    expect(await captureBadInput(run('rekey'))).toContain(`has: ${other.recipient}; nothing was written`);
    expect(await readersOf(read(file))).toEqual(['mine']);
    await run('rekey', at('group_vars'));
    expect(await readersOf(read(file))).toEqual(['mine', 'other']);
  });

  test('the refusal of rekey names every list that its advice would apply', async () => {
    const third = await createTestIdentity();
    const value = `a: ${ageBlock(await mine.encrypt('x'))}`;
    const files = {
      'group_vars/a/.age-recipients': `${mine.recipient}\n${other.recipient}`,
      'group_vars/a/one.yaml': value,
      'group_vars/a/two.yaml': value,
      'host_vars/b/.age-recipients': `${mine.recipient}\n${third.recipient}`,
      'host_vars/b/vars.yaml': value,
    };

    const { message } = await createProject({ files })
      .run('rekey')
      .catch((error) => error);

    expect(message.match(/\w+\/\.age-recipients has: \w+/g)).toEqual([
      `a/.age-recipients has: ${other.recipient}`,
      `b/.age-recipients has: ${third.recipient}`,
    ]);
  });

  test('the commands that rekey advises revoke a key in every folder', async () => {
    const third = await createTestIdentity();
    const paths = ['group_vars/all.yaml', 'group_vars/production/vars.yaml', 'host_vars/web1.yaml'];
    const list = { 'group_vars/production/.age-recipients': `${mine.recipient}\n${third.recipient}` };
    const value = `a: ${ageBlock(await mine.encrypt('x'))}`;
    const files = { ...list, ...Object.fromEntries(paths.map((path) => [path, value])) };
    const { at, run, read } = createProject({ files });
    const readers = () => Promise.all(paths.map((path) => readersOf(read(path))));
    for (const folder of ['group_vars', 'host_vars'])
      await run('rekey', at(folder), '-r', mine.recipient, '-r', other.recipient);
    expect(await readers()).toEqual(paths.map(() => ['mine', 'other']));

    const refusal = await run('rekey').catch((error) => error);
    for (const [, folder] of refusal.details.fix.matchAll(/ rekey (\S+)`/g)) await run('rekey', folder);
    expect(await readers()).toEqual(paths.map(() => ['mine']));
  });

  test('rekey says only what the ciphertext tells about added keys', async () => {
    const third = await createTestIdentity();
    const { run, messages } = createProject({
      files: { 'group_vars/all.yaml': `a: ${ageBlock(await mine.encrypt('x'))}` },
    });
    const report = async (...others) => {
      await run('rekey', '-r', [mine, ...others].map(({ recipient }) => recipient).join());
      return messages
        .splice(0)
        .filter((message) => !message.includes('history'))
        .join()
        .replace(/^.*all\.yaml: /, '');
    };
    const former = 'was encrypted for you and 1 other key, which age does not name; added';
    expect(await report(other)).toBe(`only you could decrypt it; added:\n  ${other.recipient}`);
    expect(await report(third)).toBe(`${former} possibly any of these:\n  ${third.recipient}`);
    expect(await report(other, third)).toBe(
      `${former} at least 1 of these:\n  ${other.recipient}\n  ${third.recipient}`,
    );
    expect(await report()).toBe('');
  });
});

test('rekey warns of the history only if a recipient may have been removed', async () => {
  const { at, run, messages } = createProject({ files: { 'group_vars/all.yaml': '' } });
  await run('generate', '--in', at('group_vars/all.yaml'), '--key', 'a');
  const warningFor = async (...readers) => {
    writeFileSync(at('.age-recipients'), readers.map(({ recipient }) => recipient).join('\n'));
    const start = messages.length;
    await run('rekey');
    return messages.slice(start).find((message) => message.includes('history'));
  };

  expect(await warningFor(mine, other)).toBeUndefined();
  expect(await warningFor(mine, await createTestIdentity())).toMatch(/^If you have removed a recipient/);
  expect(await warningFor(mine)).toMatch(/^Removed recipients/);
});
