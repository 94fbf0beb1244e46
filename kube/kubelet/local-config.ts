import { type Context, file, type Probe, service, sh, waitFor } from '../../lib/index.ts';
import { mergeConfigFields } from '../api/component-config.ts';
import { checkKubeletHealth } from '../api/kubectl.ts';
import { componentFilesRoot, type FileContents } from '../kubeadm/component-files.ts';
import { listFileSets, printKubeletFiles } from '../kubeadm/file-resources.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import { kubeletConfig as path } from '../paths.ts';
import { flagsFile, withKubeletFiles } from './files.ts';
import { withFlags } from './flags.ts';
import { checkPolicyChange, checkpointFiles, describeLateSettings, type KubeletFiles } from './running-node.ts';

interface KubeletSettings extends Pick<ClusterSettings, 'kubelet' | 'kubeletExtraArgs'> {
  readonly files?: FileContents | undefined;
}

/** Applies the settings to the kubelet of a joined node. `beforeChange` runs once they have been checked. */
export async function updateKubelet(
  context: Context,
  { kubelet, kubeletExtraArgs, files }: KubeletSettings,
  beforeChange?: () => Promise<void>,
): Promise<void> {
  const current = await context.read(localConfigProbe);
  if (current.text === '') return;
  const desired = { text: mergeConfigFields(current.text, kubelet), flags: withFlags(current.flags, kubeletExtraArgs) };
  if (desired.text !== current.text || desired.flags !== current.flags) {
    const error = checkPolicyChange(current.checkpoints, current, desired);
    if (error !== undefined) throw error;
    for (const text of describeLateSettings(context.host.name, current, desired)) context.note(text);
  }
  await beforeChange?.();
  const settings = [
    file(path, { content: desired.text, mode: current.mode }),
    file(flagsFile, { content: desired.flags }),
  ];
  const sets = listFileSets(files && { kubelet: files });
  await withKubeletFiles(context, { sets, present: current.present, currentFlags: current.flags }, (watched, gate) =>
    context.ensure(
      settings,
      service('kubelet.service', { running: true, restartOn: [...settings, ...watched] }),
      gate,
      waitForKubelet,
    ),
  );
}

/** Removes the kubelet's files and their flags if it has no settings left, in which case `site` skips kubelet-config. */
export async function removeKubeletFiles(
  context: Context,
  { kubelet, kubeletExtraArgs }: ClusterSettings,
): Promise<void> {
  if (Object.keys({ ...kubelet, ...kubeletExtraArgs }).length > 0) return;
  await updateKubelet(context, { kubelet, kubeletExtraArgs });
}

interface LocalConfig extends KubeletFiles {
  /** The mode that kubeadm set, which differs between versions. */
  readonly mode: number;
  /** The checkpoint files that exist. */
  readonly checkpoints: readonly string[];
  /** The directories of the kubelet's files. */
  readonly present: readonly string[];
}

const localConfigProbe: Probe<LocalConfig> = {
  script: sh`[ -f ${path} ] || exit 0
${printKubeletFiles}
for name in ${checkpointFiles}; do [ ! -f "/var/lib/kubelet/$name" ] || printf '%s ' "$name"; done
stat -c %a ${path} && cat ${flagsFile} && echo @@ && cat ${path}`,
  parse(out) {
    const [, names = '', mode = '', flags = '', text = ''] =
      /^([a-z_ ]*)(\d+)\n(.*?)^@@\n(.*)$/ms.exec(out.toString('utf8')) ?? [];
    const present = out
      .toString('utf8')
      .split('\n')
      .filter((line) => line.startsWith(componentFilesRoot));
    return { present, text, flags, mode: Number.parseInt(mode, 8), checkpoints: names.split(' ') };
  },
};

/** A kubelet that cannot parse a field exits immediately and crash-loops. */
const waitForKubelet = waitFor('the kubelet is healthy', {
  until: checkKubeletHealth,
  seconds: 60,
  fix: 'see `journalctl -u kubelet`; this version may not support a field in kubeadm.kubelet',
});
