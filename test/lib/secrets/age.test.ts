import { Decrypter, generateHybridIdentity, identityToRecipient } from 'age-encryption';
import { expect, onTestFinished, test, vi } from 'vitest';
import { reveal, secret } from '../../../lib/core/secret.ts';
import { encrypt } from '../../../lib/secrets/age.ts';
import { createDecryptor } from '../../../lib/secrets/decryptor.ts';
import { compareReaders } from '../../../lib/secrets/reader-notes.ts';
import { findRecipients } from '../../../lib/secrets/recipients.ts';
import { captureBadInput, createProject, mine } from '../../commands/secrets/project.ts';
import { ageBlock, createTestIdentity } from '../../support/age-identities.ts';

function spyOnDecryption() {
  const spy = vi.spyOn(Decrypter.prototype, 'decrypt');
  onTestFinished(() => spy.mockRestore());
  return spy;
}

test('one Decrypter decrypts each value once, also for the check of its readers', async () => {
  const identity = await createTestIdentity();
  const files = { 'a.yaml': '', '.age-recipients': `${identity.recipient}\n${mine.recipient}\n` };
  const { at } = createProject({ files });
  const spy = spyOnDecryption();
  for (const text of ['first-value', 'second-value']) {
    const bytes = Buffer.from(await identity.encrypt(text));
    await createDecryptor({ KONVERGE_AGE_IDENTITY: identity.key })(bytes, 'value', at('a.yaml'));
  }

  const { notes } = await compareReaders(at('.'));
  expect(notes).toContainEqual(expect.objectContaining({ message: expect.stringContaining('encrypted for 1 key') }));
  expect(spy).toHaveBeenCalledTimes(2);
  expect(new Set(spy.mock.contexts).size).toBe(1);
});

test.each([
  ['a.yaml', 'b', 1],
  ['a.yaml', 'alias', 1],
  ['a.yaml.age', 'b', 2],
])('show of %s and the key %s decrypts %i times', async (file, key, count) => {
  const [a, b] = [ageBlock(await mine.encrypt('first-value')), ageBlock(await mine.encrypt('second-value'))];
  const text = `a: ${a}b: &b ${b}alias: *b\n`;
  const { at, run } = createProject({ files: { 'a.yaml': text, 'a.yaml.age': await mine.encrypt(text) } });
  const spy = spyOnDecryption();
  expect(await run('show', '--in', at(file), '--key', key)).toBe('second-value\n');
  expect(spy).toHaveBeenCalledTimes(count);
});

test('a post-quantum identity decrypts, and its key is refused beside an X25519 key', async () => {
  const identity = await generateHybridIdentity();
  const recipient = await identityToRecipient(identity);
  const armored = await encrypt(secret('open-sesame'), await findRecipients([recipient], ''));
  const { text } = await createDecryptor({ KONVERGE_AGE_IDENTITY: `${mine.key}\n${identity}` })(
    Buffer.from(armored),
    'value',
  );
  expect(text && reveal(text)).toBe('open-sesame');
  expect(await captureBadInput(findRecipients([recipient, mine.recipient], ''))).toContain("can't mix post-quantum");
});
