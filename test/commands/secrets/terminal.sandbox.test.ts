/* evidence
needs: no lab
covers: [commands/secrets, lib/secrets, playbooks/secrets.ts]
proves:
  Encryption of vars on a terminal: no hosts
*/

import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { secret } from '../../../lib/core/secret.ts';
import { decrypt } from '../../../lib/secrets/age.ts';
import { findAgeValues } from '../../../lib/secrets/vars-text.ts';
import { root } from '../../architecture/imports.ts';
import { createTestIdentity } from '../../support/age-identities.ts';
import { spawnInTerminal } from '../../support/pseudo-terminal.ts';
import { descendants } from '../../support/sshd.ts';

const tsx = join(root, 'node_modules/tsx/dist/loader.mjs');
const command = [process.execPath, '--import', tsx, join(root, 'playbooks/secrets.ts')];
const mine = await createTestIdentity();

function createFolder(files: Readonly<Record<string, string>> = {}): string {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-terminal-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}

test('the value prompt does not echo and supports backspace', async () => {
  const file = join(createFolder({ 'all.yaml': 'a: 1\n' }), 'all.yaml');
  const terminal = spawnInTerminal([...command, 'encrypt', '-r', mine.recipient, '--in', file, '--key', 'pass']);
  await terminal.waitFor('Value (not shown): ');
  terminal.type('open-sesamf\x7fe\r');
  await terminal.waitFor('Repeat the value: ');
  terminal.type('open-sesame\r');
  expect(await terminal.ended).toBe(0);
  expect(terminal.screen()).toContain('pass is encrypted');
  expect(terminal.screen()).not.toContain('sesa');
  const [value] = findAgeValues(readFileSync(file, 'utf8'), file);
  const plain = await decrypt(Buffer.from(value?.armored ?? ''), [secret(mine.key)]);
  expect(plain?.toString()).toBe('open-sesame');
});

test('Ctrl-C at the prompt exits with 130', async () => {
  const terminal = spawnInTerminal([...command, 'encrypt', '-r', mine.recipient]);
  await terminal.waitFor('Value (not shown): ');
  terminal.type('half-a-sec\x03');
  expect(await terminal.ended).toBe(130);
  expect(terminal.screen()).not.toContain('half');
});

test.each(['SIGTERM', 'SIGHUP'] as const)(
  '%s while the editor is open: no plain text is left behind',
  async (signal) => {
    const folder = createFolder({ 'all.yaml.age': await mine.encrypt('a: canary\n') });
    const editor = join(folder, 'editor');
    writeFileSync(editor, '#!/bin/sh\necho "draft <$1>"\nexec tail -f "$1"\n', { mode: 0o755 });
    const env = { ...process.env, EDITOR: editor, KONVERGE_AGE_IDENTITY: mine.key };
    const file = join(folder, 'all.yaml.age');
    const terminal = spawnInTerminal([...command, 'edit', '-r', mine.recipient, file], { env });
    await terminal.waitFor('a: canary');
    const draft = /draft <(.*)>/.exec(terminal.screen())?.[1] ?? '';
    expect(readFileSync(draft, 'utf8')).toBe('a: canary\n');
    const [pid = 0] = descendants(terminal.process.pid ?? 0);
    process.kill(pid, signal);
    expect(await terminal.ended).toBe(130);
    expect(existsSync(dirname(draft))).toBe(false);
    expect(readFileSync(file, 'utf8')).toContain('BEGIN AGE');
  },
);
