import { utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { upgradeMarker } from '../../../kube/paths.ts';
import { sh } from '../../../lib/script/sh.ts';
import { beginAttempt } from '../../../roles/kubeadm-upgrade/resources.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript } from '../../support/stub-commands.ts';

const manifest = 'etc/kubernetes/manifests/etcd.yaml';

test.each(shells)('a repeated upgrade skips etcd once its new manifest is installed (%s)', async (shell) => {
  const root = await createFileTree({ [manifest]: '' });
  const attempt = async (version: string, tag: string, seconds: number): Promise<string> => {
    await writeFile(join(root, manifest), `    image: mirror:5000/etcd:${tag}\n`);
    const written = Date.now() / 1000 + seconds;
    await utimes(join(root, manifest), written, written);
    const script = sh`kubeadm() { echo registry.example/pause:3.10; echo registry.example/etcd:3.5.21-0; }
${beginAttempt(version)}
printf %s "$with_etcd"`;
    return String((await runOn(shell, rebaseScript(root, script))).stdout);
  };
  // The etcd version is unchanged, but its certificates still need renewal.
  expect(await attempt('1.33.4', '3.5.21-0', -600)).toBe('true');
  // Something other than the upgrade has rewritten the manifest.
  expect(await attempt('1.33.4', '3.5.16-0', 60)).toBe('true');
  expect(await attempt('1.33.4', '3.5.21-0', 60)).toBe('false');
  await utimes(join(root, upgradeMarker), 1000, 1000);
  expect(await attempt('1.33.5', '3.5.21-0', -600)).toBe('true');
});
