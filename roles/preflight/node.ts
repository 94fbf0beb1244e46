import { X509Certificate } from 'node:crypto';
import type { HostView } from '../../lib/index.ts';
import type { Complaint } from './complaint.ts';
import type { PreflightState } from './probe.ts';

/** A node of a cluster under another name: the role hostname would rename it, and its kubelet, `system:node:OLD`, be locked out. */
export function nodeComplaints({ name }: HostView, { certificate }: PreflightState): readonly Complaint[] {
  const node = certificate?.includes('-----END') === true ? nodeOf(certificate) : undefined;
  if (node === undefined || node === name) return [];
  return [
    {
      what: `it is the Node ${node} of a cluster, and the inventory calls it ${name}`,
      fix: `call it ${node} in the inventory, or take it out of that cluster first (kubectl drain, kubectl delete node, kubeadm reset)`,
    },
  ];
}

/** `O=system:nodes`, `CN=system:node:NAME`: kubernetes.io, Using Node Authorization. */
const nodeOf = (pem: string): string | undefined =>
  /^CN=system:node:(.+)$/m.exec(new X509Certificate(pem).subject)?.[1];

/** Another version than a running node has: were it installed here and there, the cluster would be upgraded in any order, undrained. */
export function versionComplaints({ kubelet }: PreflightState, version: string | undefined): readonly Complaint[] {
  if (kubelet === undefined || version === undefined || kubelet === version) return [];
  return [
    {
      what: `this node of a cluster has Kubernetes ${kubelet}, the vars say ${version}`,
      fix: 'this is an upgrade: type npx konverge upgrade with the same flags; or set versions.kubernetes back to what runs',
    },
  ];
}
