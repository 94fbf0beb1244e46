// Turns a difference into an obstacle. The compared files can hold secrets under any name, so few values are printed.

import { isIP } from 'node:net';
import { mayBeSecret, type Obstacle } from '../findings.ts';
import type { Difference } from './fields.ts';

/** Amounts, durations, switches and absolute paths. */
const plainValue = /^(?:-?\d{1,7}(?:\.\d{1,3})?(?:[numshKMGT%]i?|ms)?|true|false|infinity|(?:\/[a-z\d._-]{1,40})+\/?)$/;

function formatValue({ key, replacement }: Difference, value: string | undefined): string | undefined {
  if (value === undefined) return undefined;
  const isHidden = /^env/i.test(key) || mayBeSecret(key, value);
  const isPlain = !isHidden && (plainValue.test(value) || isIP(value.replace(/\/\d+$/, '')) !== 0);
  return isPlain || replacement.isPublic === true ? value : undefined;
}

function formatChange(difference: Difference): string {
  const { key, from, to } = difference;
  const [old, next] = [formatValue(difference, from), formatValue(difference, to)];
  if (to === undefined) return `lose ${key}${old === undefined ? '' : ` (${old})`}`;
  if (from === undefined) return `gain ${key}${next === undefined ? '' : ` (${next})`}`;
  return old === undefined || next === undefined ? `get another ${key}` : `change ${key} from ${old} to ${next}`;
}

/** The vars that can keep a setting, by the ID of its file. */
const keepingVars: Readonly<Record<string, string>> = {
  'kube-apiserver': 'kubeadm.pods.apiServer',
  'kube-controller-manager': 'kubeadm.pods.controllerManager',
  'kube-scheduler': 'kubeadm.pods.scheduler',
  etcd: 'kubeadm.pods.etcd',
  containerd: 'containerd.logins or containerd.registries',
  'containerd.service': 'containerd.limits, containerd.environment, proxy or a drop-in',
  'hosts.toml': 'containerd.logins or containerd.registries',
  'kubelet.service': 'kubeadm.kubeletExtraArgs or a drop-in',
  'etcd.service': 'a drop-in',
  'etcd.env': 'etcd.extraArgs or a drop-in',
  'etcd.certificate': 'etcd.certificateDays',
  certificate: 'certificates.validityDays or cluster.certSANs',
  coredns: 'coredns.resources, coredns.onePerNode or coredns.upstreams',
  chrony: 'the chrony vars',
};

const anonymousAuthAdvice =
  'no var can keep it, because the health checks are anonymous; an authentication-config in componentFiles can limit anonymous requests to /livez and /readyz. To allow anonymous requests, ';

/** Returns the start of the fix, which ends with how to accept the difference. */
function formatAdvice({ key, replacement: { id: file } }: Difference): string {
  if (file === 'kube-apiserver' && key === '--anonymous-auth') return anonymousAuthAdvice;
  const keeping = keepingVars[file];
  // `kubeadm.pods` has no flags, and discovery has already found each flag that another var can keep.
  const isPodFlag = key.startsWith('--') && keeping?.startsWith('kubeadm.pods.') === true;
  return `${keeping === undefined || isPodFlag ? '' : `see whether ${keeping} can keep it; otherwise `}undo it on the cluster, or `;
}

/** The word for `--accept` ends with the first part of the key, as in `kube-apiserver.resources`. */
export function toObstacle(difference: Difference): Obstacle {
  const { id: file, name, replacedBy } = difference.replacement;
  const key = difference.key.replace(/^--/, '');
  const id = `${file}.${key.split(/[.,]/, 1)[0]}`;
  return {
    kind: 'obstacle',
    id,
    aliases: [file, `${file}.${key}`],
    message: `${name} would ${formatChange(difference)}${replacedBy === undefined ? '' : ` in the next ${replacedBy}`}`,
    fix: `${formatAdvice(difference)}run adopt with --accept ${id}`,
  };
}
