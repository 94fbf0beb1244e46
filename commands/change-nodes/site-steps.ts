// Which steps of `site` run as the last part of `change-nodes`.

import type { ClusterHost } from '../../cluster/core/topology.ts';
import { isControlPlane } from '../../cluster/core/topology.ts';
import { driftRoles } from '../../cluster/features/kubeadm/drift.ts';
import { observationProbe } from '../../cluster/features/observation.ts';
import type { Context } from '../../lib/index.ts';
import { refused } from '../../lib/index.ts';
import { chrony } from '../../roles/chrony/index.ts';
import { firewalld } from '../../roles/firewalld/index.ts';
import { haproxy } from '../../roles/haproxy/index.ts';
import { hostname } from '../../roles/hostname/index.ts';
import { keepalived } from '../../roles/keepalived/index.ts';
import { kubeImages } from '../../roles/kube-images/index.ts';
import { kubeconfig } from '../../roles/kubeconfig/index.ts';
import { localHaproxy } from '../../roles/local-haproxy/index.ts';
import { packageRepos } from '../../roles/package-repos/index.ts';
import { proxyAndCa } from '../../roles/proxy-and-ca/index.ts';
import { selinux } from '../../roles/selinux/index.ts';
import { swap } from '../../roles/swap/index.ts';
import { sysctl } from '../../roles/sysctl/index.ts';
import { verify } from '../../roles/verify/index.ts';
import type { NodeChanges } from './plan.ts';
import { changesRole, findChange } from './plan.ts';

/** The roles of `site` that can predict their changes on a node that still has its previous address or role. */
const hostRoles = [
  hostname,
  proxyAndCa,
  packageRepos,
  firewalld,
  selinux,
  swap,
  sysctl,
  chrony,
  haproxy,
  localHaproxy,
  keepalived,
  kubeImages,
  kubeconfig,
];

/** The roles that install timers can, too. */
const canPredict = (name: string): boolean =>
  hostRoles.some(({ role }) => name.startsWith(role)) || name.includes('-schedule');

/** Lets a step of `site` change only a node whose change is done. @throws Refused if it is not */
export const isAfterChange =
  (changes: NodeChanges) =>
  async (context: Context, host: ClusterHost, name: string): Promise<boolean> => {
    const change = changes.get(host.name);
    if (context.check) return name !== verify.role && (change === undefined || canPredict(name));
    if (change === undefined) return true;
    // The plays before the join prepare a worker for its promotion.
    if (changesRole(change) && isControlPlane(host)) return !driftRoles.includes(name);
    if (findChange(host, await context.read(observationProbe(host.vars.etcd.dataDir))) === undefined) return true;
    throw refused('the node has not been changed', {
      fix: 'run npx konverge change-nodes with no flag that selects tasks',
    });
  };
