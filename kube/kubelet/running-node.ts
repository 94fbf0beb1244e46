import { parseDocument } from 'yaml';
import { type KonvergeError, refused } from '../../lib/index.ts';
import { readFlag } from './flags.ts';

/** The contents of a kubelet's configuration file and of kubeadm-flags.env. */
export interface KubeletFiles {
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
export const describeLateSettings = (name: string, current: KubeletFiles, desired: KubeletFiles): readonly string[] =>
  registrationSettings
    .filter(({ flag, field }) => readSetting(current, flag, field) !== readSetting(desired, flag, field))
    .map(
      ({ flag, field = flag, what, command }) =>
        `${field} does not change the ${what} of a Node that has joined: also run \`kubectl ${command} node ${name} …\``,
    );

const checkpoints = [
  { flag: 'cpu-manager-policy', field: 'cpuManagerPolicy', file: 'cpu_manager_state' },
  { flag: 'memory-manager-policy', field: 'memoryManagerPolicy', file: 'memory_manager_state' },
];

export const checkpointFiles = checkpoints.map(({ file }) => file);

/**
 * Returns an error if a policy changes while the kubelet's checkpoint of the old one exists: the kubelet would not start.
 * @param present - the checkpoint files on the host
 * @see https://kubernetes.io/docs/tasks/administer-cluster/cpu-management-policies/#changing-the-cpu-manager-policy
 */
export function checkPolicyChange(
  present: readonly string[],
  current: KubeletFiles,
  desired: KubeletFiles,
): KonvergeError | undefined {
  const changed = checkpoints.filter(({ flag, field, file }) => {
    const policy = (files: KubeletFiles): string => (readSetting(files, flag, field) ?? 'none').toLowerCase();
    return present.includes(file) && policy(current) !== policy(desired);
  });
  if (changed.length === 0) return undefined;
  const paths = changed.map(({ file }) => `/var/lib/kubelet/${file}`).join(' ');
  return refused(`the kubelet would not start with a new ${changed.map(({ field }) => field).join(' and ')}`, {
    fix: `drain the node, run \`systemctl stop kubelet && rm ${paths}\` on it, run again, then uncordon it`,
  });
}
