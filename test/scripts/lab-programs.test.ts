import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { artefactKey } from '../lab/artefact.ts';
import { readPrograms } from '../lab/programs.ts';
import { tempDir } from '../support/resource-harness.ts';

async function folderWith(files: Record<string, string>): Promise<string> {
  const folder = await tempDir();
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  return folder;
}

const keyOf = async (files: Record<string, string>): Promise<string> =>
  artefactKey({ name: 'programs', recipe: 'programs.sh', supplied: readPrograms(await folderWith(files)) });

test('releases are listed oldest first', async () => {
  const folder = await folderWith({ 'coredns/1.13.1/coredns': '', 'coredns/1.9.4/coredns': '' });
  expect(readPrograms(folder).releases).toMatchObject([{ version: '1.9.4' }, { version: '1.13.1' }]);
});

test.each([
  [{}, 'is empty; expected one of kubernetes, etcd'],
  [{ kubeadm: '' }, 'kubeadm is not one of kubernetes, etcd'],
  [{ crictl: '' }, 'crictl is not a directory'],
  [{ 'crictl/v1.36.0/crictl': '' }, 'v1.36.0 is not named as a version'],
  [{ 'etcd/3.6.8/etcd': '' }, '3.6.8 lacks etcdctl, etcdutl'],
])('the folder %j is refused', async (files, message) => {
  const folder = await folderWith(files);
  expect(() => readPrograms(folder)).toThrow(message);
});

test('the key follows the content and version of the programs, and not the place or other files', async () => {
  const key = await keyOf({ 'crictl/1.36.0/crictl': 'a' });
  expect(await keyOf({ 'crictl/1.36.0/crictl': 'a', 'crictl/1.36.0/LICENSE': '' })).toBe(key);
  expect(await keyOf({ 'crictl/1.36.0/crictl': 'b' })).not.toBe(key);
  expect(await keyOf({ 'crictl/1.35.0/crictl': 'a' })).not.toBe(key);
});
