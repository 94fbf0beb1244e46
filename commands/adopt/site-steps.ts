// Which steps of `site` run as the last part of `adopt`.

import type { ClusterHost } from '../../cluster/core/topology.ts';
import { needsAdoptionProbe } from '../../cluster/features/guard.ts';
import { driftRoles } from '../../cluster/features/kubeadm/drift.ts';
import type { Context } from '../../lib/index.ts';
import { refused } from '../../lib/index.ts';
import { containerd } from '../../roles/containerd/index.ts';
import { controlPlaneConfig } from '../../roles/control-plane-config/index.ts';
import { endpointChange } from '../../roles/endpoint-change/index.ts';
import { etcd } from '../../roles/etcd/index.ts';
import { etcdClient } from '../../roles/etcd-client/index.ts';
import { hostname } from '../../roles/hostname/index.ts';
import { kubePackages } from '../../roles/kube-packages/index.ts';
import { kubeadmInit } from '../../roles/kubeadm-init/index.ts';
import { kubeadmJoin } from '../../roles/kubeadm-join/index.ts';
import { kubeletConfig } from '../../roles/kubelet-config/index.ts';
import { localHaproxy } from '../../roles/local-haproxy/index.ts';
import { packageRepos } from '../../roles/package-repos/index.ts';
import { preflight } from '../../roles/preflight/index.ts';
import { proxyAndCa } from '../../roles/proxy-and-ca/index.ts';
import { runc } from '../../roles/runc/index.ts';
import { secretsEncryption } from '../../roles/secrets-encryption/index.ts';
import { verify } from '../../roles/verify/index.ts';

/** The roles of `site` whose work the conversion does and reports, or that need a converted host. */
const convertedRoles = [
  preflight,
  hostname,
  proxyAndCa,
  packageRepos,
  etcd,
  etcdClient,
  runc,
  containerd,
  localHaproxy,
  endpointChange,
  kubePackages,
  kubeadmInit,
  kubeadmJoin,
  kubeletConfig,
  secretsEncryption,
  controlPlaneConfig,
  verify,
].map(({ role }) => role);

/** Lets a step of `site` change only a host that has been converted. */
export async function isAfterConversion(context: Context, host: ClusterHost, role: string): Promise<boolean> {
  const isPending = await context.read(needsAdoptionProbe(host));
  if (isPending && !context.check)
    throw refused('the host has not been adopted', { fix: 'run npx konverge adopt without --tags or --skip-tags' });
  return !isPending || ![...convertedRoles, ...driftRoles].includes(role);
}
