import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { addProtection, isUnprotected, protectionFlag } from '../../../kube/etcd/protection.ts';
import { etcdManifest } from '../../../kube/paths.ts';
import type { Script } from '../../../lib/index.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript } from '../../support/stub-commands.ts';

const flags = ['--initial-cluster=cp1=https://192.0.2.1:2380', '--data-dir=/data'];

describe.each(shells)('addProtection (%s)', (shell) => {
  test.each([
    ['the manifest of init', flags, true],
    ['an explicit state, and quotes', [...flags, '--initial-cluster-state=new'].map((flag) => `"${flag}"`), true],
    ['the manifest of a join', [...flags, protectionFlag], false],
  ])('%s', async (_, args, wasUnprotected) => {
    const root = await createFileTree({
      [etcdManifest.slice(1)]: `command:\n${args.map((arg) => `  - ${arg}\n`).join('')}`,
    });
    const succeeds = async (script: Script) => (await runOn(shell, rebaseScript(root, script))).code === 0;
    expect(await succeeds(isUnprotected)).toBe(wasUnprotected);
    expect(await succeeds(addProtection(etcdManifest))).toBe(true);
    expect(await succeeds(isUnprotected)).toBe(false);
    expect(parse(readFileSync(root + etcdManifest, 'utf8'))).toEqual({ command: [...flags, protectionFlag] });
  });
});
