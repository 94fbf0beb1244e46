import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { fakeHosts } from '../../../entries/testing.ts';
import { loadObjects } from '../../../kube/addons/objects.ts';
import type { Addon } from '../../../kube/addons/types.ts';
import type { KubeObject } from '../../../kube/manifests/kube-object.ts';
import { defineRole } from '../../../lib/index.ts';
import { createInventoryFolder } from '../../support/inventory.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';

const configMap = (title: string): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\ndata:\n  title: ${title}\n`;

async function load(files: Readonly<Record<string, Buffer | string>>) {
  const path = join(createInventoryFolder({ '/manifests/.keep': '' }), 'manifests');
  for (const [name, content] of Object.entries(files)) writeFileSync(join(path, name), content);
  const addon: Addon = {
    name: 'shop',
    listed: true,
    namespace: undefined,
    privileged: false,
    preset: undefined,
    source: { type: 'manifest', files: [{ path }] },
    patch: (objects) => objects,
    objects: [],
    wait: false,
    timeout: 1,
  };
  let objects: readonly KubeObject[] | undefined;
  const role = defineRole({
    name: 'load',
    vars: z.object({}),
    async run(context) {
      objects = await loadObjects(context, addon);
    },
  });
  const { notes } = await fakeHosts({ hosts: inventory, answer: () => '' }).run(role({}), 'mn01');
  return { objects, notes };
}

const windowsText = `\uFEFF${configMap('Büro').replaceAll('\n', '\r\n')}`;

test.each([
  ['UTF-8 with a byte order mark', Buffer.from(windowsText)],
  ['UTF-16LE', Buffer.from(windowsText, 'utf16le')],
  ['UTF-16BE', Buffer.from(windowsText, 'utf16le').swap16()],
])('reads a manifest in %s', async (_, bytes) => {
  expect((await load({ 'a.yaml': bytes })).objects).toMatchObject([{ data: { title: 'Büro' } }]);
});

test.each([
  [Buffer.from(`# ü\n${configMap('Büro')}`, 'latin1'), 'a.yaml: the manifest is not valid UTF-8, at line 1'],
  [Buffer.from('<html>'), 'a.yaml: the manifest is a web page'],
])('refuses manifest %#', async (bytes, message) => {
  await expect(load({ 'a.yaml': bytes })).rejects.toThrow(message);
});

test('reads extensions in any case, and names the files that it skips', async () => {
  const { objects, notes } = await load({ 'b.YAML': configMap('b'), 'c.yaml.txt': configMap('c'), 'README.md': '' });
  expect(objects).toMatchObject([{ data: { title: 'b' } }]);
  expect(notes).toEqual([expect.stringContaining('skipped c.yaml.txt;')]);
});

test('notes a confusing character at any depth, and applies the manifest as kubectl would', async () => {
  const { objects, notes } = await load({ 'a.yaml': configMap('“b”') });
  expect(objects).toMatchObject([{ data: { title: '“b”' } }]);
  expect(notes).toEqual([expect.stringContaining('a.yaml: line 5 contains a typographic quote')]);
});
