import { readFile, rename, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { restoreMissingManifests } from '../../../roles/kubeadm-upgrade/resources.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { localWriter, noPriorChanges, runOn, type Shell, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript } from '../../support/stub-commands.ts';

const pods = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];
const manifests = 'etc/kubernetes/manifests';
const copies = 'etc/kubernetes/tmp/kubeadm-backup-manifests-2026-12';

/** A control plane whose manifests are of the second of two upgrades. */
async function controlPlane(): Promise<string> {
  const of = (folder: string, text: string) => pods.map((pod) => [`${folder}/${pod}.yaml`, text] as const);
  const root = await createFileTree(
    Object.fromEntries([...of(`${copies}-01`, 'oldest'), ...of(`${copies}-20`, 'older'), ...of(manifests, 'now')]),
  );
  for (const pod of pods) await utimes(join(root, `${copies}-01/${pod}.yaml`), 1000, 1000);
  return root;
}

/** Whether something was to be done; it is then done. */
async function mended(root: string, shell: Shell): Promise<boolean> {
  const resource = restoreMissingManifests(clusterSettings());
  const state = resource.probe.parse((await runOn(shell, rebaseScript(root, resource.probe.script))).stdout);
  if (resource.diff(state, noPriorChanges).length === 0) return false;
  const writer = localWriter(shell);
  await resource.apply(
    { ...writer, run: (script, more) => writer.run(rebaseScript(root, script), more) },
    state,
    noPriorChanges,
  );
  return true;
}

test.each(shells)(
  'kubeadm was killed when it had moved a manifest away, and not yet put the next one there (%s)',
  async (shell) => {
    const root = await controlPlane();
    expect(await mended(root, shell)).toBe(false);
    for (const pod of pods) {
      await rename(join(root, manifests, `${pod}.yaml`), join(root, `${copies}-20/${pod}.yaml`));
      expect(await mended(root, shell)).toBe(true);
      expect(await readFile(join(root, manifests, `${pod}.yaml`), 'utf8')).toBe('now');
      expect(await mended(root, shell)).toBe(false);
    }
  },
);

test('one that nobody has kept is named', async () => {
  const root = await createFileTree(
    Object.fromEntries(pods.slice(1).map((pod) => [`${manifests}/${pod}.yaml`, 'now'])),
  );
  await expect(mended(root, 'dash')).rejects.toMatchObject({
    details: { said: expect.stringContaining('etcd.yaml is missing, and no upgrade has kept a copy of it') },
  });
});
