import { readFile, rename, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { restoreMissingManifests } from '../../../kube/control-plane/static-pod-lifecycle.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { localWriter, noPriorChanges, runOn, type Shell, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript } from '../../support/stub-commands.ts';

const pods = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];
const manifests = 'etc/kubernetes/manifests';
const backups = 'etc/kubernetes/tmp/kubeadm-backup-manifests-2026-12';

/** Creates a control-plane node with manifest backups from two upgrades. */
async function controlPlane(): Promise<string> {
  const manifestsIn = (dir: string, text: string) => pods.map((pod) => [`${dir}/${pod}.yaml`, text] as const);
  const root = await createFileTree(
    Object.fromEntries([
      ...manifestsIn(`${backups}-01`, 'oldest'),
      ...manifestsIn(`${backups}-20`, 'older'),
      ...manifestsIn(manifests, 'now'),
    ]),
  );
  for (const pod of pods) await utimes(join(root, `${backups}-01/${pod}.yaml`), 1000, 1000);
  return root;
}

/** Converges the resource and returns whether it changed anything. */
async function restore(root: string, shell: Shell): Promise<boolean> {
  const resource = restoreMissingManifests(clusterSettings());
  const state = resource.probe.parse((await runOn(shell, rebaseScript(root, resource.probe.script))).stdout);
  if (resource.diff(state, noPriorChanges).length === 0) return false;
  const writer = localWriter(shell);
  await resource.apply(
    { ...writer, run: (script, options) => writer.run(rebaseScript(root, script), options) },
    state,
    noPriorChanges,
  );
  return true;
}

test.each(shells)('a manifest that kubeadm moved away is restored from the newest backup (%s)', async (shell) => {
  const root = await controlPlane();
  expect(await restore(root, shell)).toBe(false);
  for (const pod of pods) {
    await rename(join(root, manifests, `${pod}.yaml`), join(root, `${backups}-20/${pod}.yaml`));
    expect(await restore(root, shell)).toBe(true);
    expect(await readFile(join(root, manifests, `${pod}.yaml`), 'utf8')).toBe('now');
    expect(await restore(root, shell)).toBe(false);
  }
});

test('a missing manifest without a backup is reported', async () => {
  const root = await createFileTree(
    Object.fromEntries(pods.slice(1).map((pod) => [`${manifests}/${pod}.yaml`, 'now'])),
  );
  await expect(restore(root, 'dash')).rejects.toMatchObject({
    details: { said: expect.stringContaining('etcd.yaml is missing, and kubeadm has no backup') },
  });
});
