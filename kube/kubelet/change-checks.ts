// The changes of a kubelet's settings that a restart does not apply.

import { parseDocument } from 'yaml';
import { type KonvergeError, refused, type Script, sh } from '../../lib/index.ts';
import { readFlag } from './files.ts';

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
  { flag: 'cpu-manager-policy', field: 'cpuManagerPolicy', name: 'cpu_manager_state' },
  { flag: 'memory-manager-policy', field: 'memoryManagerPolicy', name: 'memory_manager_state' },
];

/** Prints the name and the content of each checkpoint that exists, in one line. It starts no process. */
export const printCheckpoints: Script = sh`for name in ${checkpoints.map(({ name }) => name)}; do
  [ ! -f "/var/lib/kubelet/$name" ] || { read -r line <"/var/lib/kubelet/$name"; printf '%s %s\n' "$name" "$line"; }
done`;

/**
 * Returns an error if a policy changes while the kubelet's checkpoint of the old one exists: the kubelet would not start.
 * @param present - the lines of `printCheckpoints`
 * @see https://kubernetes.io/docs/tasks/administer-cluster/cpu-management-policies/#changing-the-cpu-manager-policy
 */
export function checkPolicyChange(
  present: readonly string[],
  current: KubeletFiles,
  desired: KubeletFiles,
): KonvergeError | undefined {
  const changed = checkpoints.filter(({ flag, field, name }) => {
    const policy = (files: KubeletFiles): string => (readSetting(files, flag, field) ?? 'none').toLowerCase();
    const checkpoint = present.find((line) => line.startsWith(name));
    if (checkpoint === undefined || policy(current) === policy(desired)) return false;
    // After a manual edit or deletion, the checkpoint still has the desired policy.
    return /"policyName":"(\w+)"/.exec(checkpoint)?.[1]?.toLowerCase() !== policy(desired);
  });
  if (changed.length === 0) return undefined;
  const paths = changed.map(({ name }) => `/var/lib/kubelet/${name}`).join(' ');
  return refused(`the kubelet would not start with a new ${changed.map(({ field }) => field).join(' and ')}`, {
    fix: `drain the node, run \`systemctl stop kubelet && rm ${paths}\` on it, run again, then uncordon it`,
  });
}
