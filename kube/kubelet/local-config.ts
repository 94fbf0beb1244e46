import { parseDocument } from 'yaml';
import type { AnyResource, Writer } from '../../lib/index.ts';
import { type Context, file, type KonvergeError, type Probe, refused, service, sh, waitFor } from '../../lib/index.ts';
import { sections } from '../../lib/internal.ts';
import { mergeConfigFields } from '../api/component-config.ts';
import { checkKubeletHealth } from '../api/kubectl.ts';
import { withDiagnosis } from '../diagnosis/host-wait.ts';
import { type FileContents, listFileSets, printKubeletFiles } from '../kubeadm/component-files.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import { oneShot } from '../one-shot.ts';
import { kubeletConfig as path } from '../paths.ts';
import { flagsFile, readFlag, withFlags, withKubeletFiles } from './files.ts';

/** The contents of a kubelet's configuration file and of kubeadm-flags.env. */
interface KubeletFiles {
  readonly text: string;
  readonly flags: string;
}

/** Returns a setting as text. A flag overrides the field. */
function readSetting({ text, flags }: KubeletFiles, flag: string, field = ''): string | undefined {
  const value = parseDocument(text).get(field);
  return readFlag(flags, flag) ?? (typeof value === 'string' ? value : JSON.stringify(value));
}

const registrationSettings = [
  { flag: 'register-with-taints', field: 'registerWithTaints', what: 'taints', command: 'taint' },
  { flag: 'node-labels', what: 'labels', command: 'label' },
];

/** Describes the changed settings that a kubelet uses only to create its Node. */
const describeLateSettings = (name: string, current: KubeletFiles, desired: KubeletFiles): readonly string[] =>
  registrationSettings
    .filter(({ flag, field }) => readSetting(current, flag, field) !== readSetting(desired, flag, field))
    .map(
      ({ flag, field = flag, what, command }) =>
        `${field} does not change the ${what} of a Node that has joined: also run \`kubectl ${command} node ${name} …\``,
    );

const checkpoints = [
  { flag: 'cpu-manager-policy', field: 'cpuManagerPolicy', name: 'cpu_manager_state' },
  { flag: 'memory-manager-policy', field: 'memoryManagerPolicy', name: 'memory_manager_state' },
];

const checkpointFiles = checkpoints.map(({ name }) => name);

/**
 * Returns an error if a policy changes while the kubelet's checkpoint of the old one exists: the kubelet would not start.
 * @param present - the checkpoint files on the host
 * @see https://kubernetes.io/docs/tasks/administer-cluster/cpu-management-policies/#changing-the-cpu-manager-policy
 */
function checkPolicyChange(
  present: readonly string[],
  current: KubeletFiles,
  desired: KubeletFiles,
): KonvergeError | undefined {
  const changed = checkpoints.filter(({ flag, field, name }) => {
    const policy = (files: KubeletFiles): string => (readSetting(files, flag, field) ?? 'none').toLowerCase();
    return present.includes(name) && policy(current) !== policy(desired);
  });
  if (changed.length === 0) return undefined;
  const paths = changed.map(({ name }) => `/var/lib/kubelet/${name}`).join(' ');
  return refused(`the kubelet would not start with a new ${changed.map(({ field }) => field).join(' and ')}`, {
    fix: `drain the node, run \`systemctl stop kubelet && rm ${paths}\` on it, run again, then uncordon it`,
  });
}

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

/** Whether the kubelet has any field or flag set. Otherwise `site` skips kubelet-config. */
export const hasKubeletSettings = ({ kubelet, kubeletExtraArgs }: KubeletSettings): boolean =>
  Object.keys({ ...kubelet, ...kubeletExtraArgs }).length > 0;

/** Removes the kubelet's files and their flags if it has no settings left. */
export async function removeKubeletFiles(
  context: Context,
  { kubelet, kubeletExtraArgs }: ClusterSettings,
): Promise<void> {
  const settings = { kubelet, kubeletExtraArgs };
  if (!hasKubeletSettings(settings)) await updateKubelet(context, settings);
}

interface LocalConfig extends KubeletFiles {
  /** The mode that kubeadm set, which differs between versions. */
  readonly mode: number;
  /** The checkpoint files that exist. */
  readonly checkpoints: readonly string[];
  /** The directories of the kubelet's files. */
  readonly present: readonly string[];
}

const localConfigProbe: Probe<LocalConfig> = sections(
  'kubelet-config',
  {
    present: sh`[ -f ${path} ] || exit 0
${printKubeletFiles}`,
    checkpoints: sh`for name in ${checkpointFiles}; do [ ! -f "/var/lib/kubelet/$name" ] || echo "$name"; done`,
    mode: sh`stat -c %a ${path} || exit`,
    flags: sh`cat ${flagsFile} || exit`,
    text: sh`cat ${path}`,
  },
  (output) => ({
    present: output('present').split('\n').filter(Boolean),
    checkpoints: output('checkpoints').split('\n'),
    mode: Number.parseInt(output('mode'), 8),
    flags: output('flags'),
    text: output('text'),
  }),
);

/** A kubelet that cannot parse a field exits immediately and crash-loops. */
const waitForKubelet = withDiagnosis({ programs: ['containerd', 'kubelet'], seconds: 60 }, (seconds) =>
  waitFor('the kubelet is healthy', {
    until: checkKubeletHealth,
    seconds,
    fix: 'see `journalctl -u kubelet`; this version may not support a field in kubeadm.kubelet',
  }),
);

/** The fields that kubeadm itself stores. A node that joins needs them, whoever else sets the same value. */
export const kubeadmKubeletFields =
  /^(?:apiVersion|kind|authentication|authorization|cgroupDriver|cluster\w+|healthz\w+|rotateCertificates|staticPodPath|resolvConf)$/;

/** Restarts the kubelet, which leaves its pods running. */
export function kubeletRestarted(): readonly AnyResource[] {
  const restart = (host: Writer) => host.run(sh`systemctl restart kubelet.service`, { what: 'restart the kubelet' });
  return [oneShot('service', 'kubelet.service', [{ path: 'restart' }], restart), waitForKubelet];
}
