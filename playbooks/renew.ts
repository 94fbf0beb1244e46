#!/usr/bin/env node
import { type HostView, hostSet, main, play, playbook, withFlags, z } from 'konverge';
import {
  type ClusterVars,
  cisPlays,
  closingSteps,
  haproxyPlay,
  isClusterHost,
  isWorker,
  keepInstalled,
  renewalGuard,
  roleVars,
  usesExternalEtcd,
} from 'konverge/cluster';
import { etcd, etcdClient, kubeCertificates, kubeconfig, kubeletCertificate } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

type Host = HostView<ClusterVars>;

/** `site` already renews external etcd certificates that expire within 90 days, so the threshold is never lower. */
const renewalThreshold = ({ vars }: Host): number => Math.max(90, vars.certificates.days);
const oneAtATime = { serial: 1, anyErrorsFatal: true } as const;

const description = "Renew the cluster's certificates, one control-plane node at a time.";

const flags = z.strictObject({
  force: z.boolean().default(false).describe('also renew certificates that are not due; does not revoke the old ones'),
});

const buildRenew = ({ force }: z.output<typeof flags>) =>
  playbook<typeof inventory, 'etcd' | 'workers'>(
    'renew',
    (cluster) => {
      const { group } = cluster;
      const vars = roleVars(group);
      const workers = hostSet(group('workers').hosts.filter(isWorker));
      const renewal = (host: Host) => ({ renewBelow: renewalThreshold(host), ...(force && { forceRenewal: true }) });
      const etcdVars = (host: Host) => ({ ...vars.etcd(host), ...renewal(host) });
      const etcdClientVars = (host: Host) => ({ ...vars.etcdClient(host), ...renewal(host) });
      const certificates = (step: 'renew' | 'take-up') =>
        kubeCertificates.for((host: Host) => ({ ...vars.kubeCertificates(host), step, ...(force && { force }) }));
      return [
        haproxyPlay('Update haproxy configuration', group),
        // These kubelets come first because they run the control-plane pods.
        play('Renew control-plane kubelet certificates', group('controlPlane'), [
          kubeletCertificate.for(vars.kubeletCertificate),
        ]),
        play(
          'Renew external etcd certificates',
          group('etcd'),
          [keepInstalled(etcd.for(etcdVars)).when(usesExternalEtcd)],
          oneAtATime,
        ),
        play('Renew etcd client certificates', group('controlPlane'), [
          keepInstalled(etcdClient.for(etcdClientVars)).when(usesExternalEtcd),
        ]),
        // Renew on all nodes before any restart, or the first would wait for etcd peers with expired certificates.
        // The probes of the later plays ask etcd and the API servers, which may not answer until then.
        play('Renew control-plane certificates', group('controlPlane'), [certificates('renew')], {
          anyErrorsFatal: true,
          endsPrefetch: true,
        }),
        play('Restart control-plane components', group('controlPlane'), [certificates('take-up')], oneAtATime),
        play('Update admin kubeconfig', group('controlPlane'), [kubeconfig.for(vars.kubeconfig)]),
        play('Renew worker kubelet certificates', workers, [kubeletCertificate.for(vars.kubeletCertificate)]),
        ...cisPlays(group),
        play('List the remaining work', group('controlPlane', 'workers'), closingSteps(cluster, 'renew')),
      ];
    },
    { optional: ['etcd', 'workers'], scope: isClusterHost, guard: { ...renewalGuard, canSkip: isWorker }, description },
  );

/** Renews the certificates that are due and restarts the components that use them. See docs/operations/certificates.md. */
export const renew = buildRenew({ force: false });

export const renewCommand = withFlags({ description, flags, book: buildRenew });

await main(import.meta, renewCommand);
