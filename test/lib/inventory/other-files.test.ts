import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readNetworkManifest } from '../../../cluster/features/network/plugin.ts';
import { listPrivilegedNamespaces } from '../../../cluster/features/security/pod-security.ts';
import { readLocal } from '../../../commands/kubeconfig/local-file.ts';
import { readKustomizations } from '../../../kube/addons/kustomization-inputs.ts';
import { commonFlags, parseArguments } from '../../../lib/cli/arguments.ts';
import { reveal } from '../../../lib/core/secret.ts';
import { parseLockFile } from '../../../lib/inventory/lock-file.ts';
import { renderTemplate } from '../../../lib/play/template.ts';
import { parsePublicKeys } from '../../../lib/resources/accounts/public-keys.ts';
import { findIdentities } from '../../../lib/secrets/identity.ts';
import { findRecipients } from '../../../lib/secrets/recipients.ts';
import { createTestIdentity } from '../../support/age-identities.ts';
import { baseVars, createInventoryFolder, loadFixture, thrownMessage } from '../../support/inventory.ts';
import { publicKey } from '../../support/public-key.ts';
import { savedForms } from '../../support/saved-files.ts';

const { key, recipient } = await createTestIdentity();

function createWriter() {
  const folder = createInventoryFolder({ '/templates/.keep': '' });
  const write = (name: string, bytes: Buffer | string): string => {
    writeFileSync(join(folder, name), bytes, { mode: 0o600 });
    return join(folder, name);
  };
  return { folder, write };
}

test.each(savedForms)('%s is read in templates, manifests, identities and recipients', async (_, save) => {
  const { folder, write } = createWriter();
  write('templates/t', save('# Büro\n<%= a %>\n'));
  write('kustomization.yaml', save('# c\nnamespace: a\n'));
  write('.age-recipients', save(`# c\n${recipient}\n`));
  const env = { KONVERGE_AGE_IDENTITY_FILE: write('key', save(`# c\n${key}\n`)) };
  expect(renderTemplate(folder, 't', { a: 1 })).toBe('# Büro\n1\n');
  expect(readKustomizations(folder)).toMatchObject([{ fields: { namespace: 'a' } }]);
  expect(readNetworkManifest({ checksums: {} }, write('m.yaml', save('a: Büro\n')))).toBe('a: Büro\n');
  expect(await findRecipients([], join(folder, '.age-recipients'))).toEqual([recipient]);
  expect(findIdentities(env).map((identity) => reveal(identity))).toEqual([key]);
});

test('Latin-1 is refused with its line, and a carriage return in a script stays', () => {
  const { folder, write } = createWriter();
  const path = write('t', Buffer.from('a: 1\nb: Büro\n', 'latin1'));
  write('templates/sed', 'sed s/\r//\r\n');
  expect(() => readLocal(path)).toThrow('t:2 is not valid UTF-8');
  expect(() => readNetworkManifest({ checksums: {} }, path)).toThrow('the manifest is not valid UTF-8, at line 2');
  expect(renderTemplate(folder, 'sed', {})).toBe('sed s/\r//\n');
});

test.each([
  ['t.ejs:2 is not valid UTF-8', '<%= a %>\r\n# B\xfcro\r\n'],
  ['t.ejs:1 has an unresolved merge conflict', '<<<<<<< HEAD\n'],
  ['t.ejs:1 is a Git LFS pointer', 'version https://git-lfs.github.com/spec/v1\nsize 1\n'],
  ['t.ejs is binary', 'first\0<%= a %>\0'],
])('a template is refused, also as an include: %s', (problem, latin1) => {
  const { folder, write } = createWriter();
  write('templates/t.ejs', Buffer.from(latin1, 'latin1'));
  write('templates/outer', "<%- include('t.ejs') %>");
  expect(() => renderTemplate(folder, 't.ejs', { a: 1 })).toThrow(problem);
  expect(() => renderTemplate(folder, 'outer', { a: 1 })).toThrow(problem);
});

test('a template writes a conflict marker or a zero byte with a tag', () => {
  const { folder, write } = createWriter();
  write('templates/t', "<%= '<<<<<<<' %> a<%= '\\0' %>");
  expect(renderTemplate(folder, 't', {})).toBe('<<<<<<< a\0');
});

test('the namespaces of a network manifest beside the inventory are privileged', async () => {
  const all = baseVars.replace(/^calico:[^]*|^ {2}calico:.*\n/gm, '');
  const { hosts } = await loadFixture({
    files: {
      'all.yaml': `${all}network: { plugin: manifest, manifest: { file: net.yaml } }`,
      '/net.yaml': 'apiVersion: apps/v1\nkind: DaemonSet\nmetadata: { name: a, namespace: net }\n',
    },
  });
  expect(hosts.slice(0, 1).flatMap(({ vars }) => listPrivilegedNamespaces(vars))).toEqual(['kube-system', 'net']);
});

test('public keys may have CR line ends, and other forms are refused with the cause', () => {
  const refusal = (text: string): string => thrownMessage(() => parsePublicKeys('keys', [text]));
  expect(parsePublicKeys('keys', [`${publicKey('a')}\r${publicKey('b')}\r`])).toHaveLength(2);
  expect(refusal(Buffer.from(publicKey('a'), 'utf16le').toString())).toContain('UTF-16');
  expect(refusal(publicKey('a').replace(' ', '\u00A0'))).toContain('no-break space');
});

test.each(['files:\u00A0{}', 'files\u00A0: {}'])('the line %j of a lock file is refused with the cause', (line) => {
  const bytes = Buffer.from(`konvergeLock: 1\n${line}\n`);
  expect(() => parseLockFile(bytes, 'l')).toThrow('l:2: the lock file contains a no-break space');
});

test('--dry-run points to --check', () => {
  expect(() => parseArguments(['--dry-run'], { ...commonFlags, check: { type: 'boolean' } })).toThrow(
    expect.objectContaining({ details: expect.objectContaining({ fix: 'use --check' }) }),
  );
});
