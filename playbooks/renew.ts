#!/usr/bin/env -S node --import tsx
import { type HostView, main, play, playbook } from 'konverge';
import { type ClusterVars, roleVars, usesExternalEtcd } from 'konverge/cluster';
import { etcd, etcdClient, haproxy, kubeCertificates, kubeconfig, kubeletCertificate } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

type Host = HostView<ClusterVars>;

/** An etcd that runs by itself renews below 90 days by itself, whenever site.ts comes by. */
const daysOf = ({ vars }: Host): number => Math.max(90, vars.certificates.days);
const carefully = { serial: 1, anyErrorsFatal: true } as const;

/** Every certificate of the cluster is good for a year again, and is the one that is shown; see docs/renew.md. */
export const renew = playbook<typeof inventory, 'etcd'>(
  'renew',
  ({ group }) => {
    const to = roleVars(group);
    const etcdOf = (host: Host) => ({ ...to.etcd(host), renewBelow: daysOf(host) });
    const etcdClientOf = (host: Host) => ({ ...to.etcdClient(host), renewBelow: daysOf(host) });
    const certificates = (step: 'renew' | 'take-up') =>
      kubeCertificates.for((host: Host) => ({ ...to.kubeCertificates(host), step }));
    return [
      play('An API server can be taken out of service', group('controlPlane'), [haproxy.for(to.haproxy)]),
      // They start everything else.
      play('Kubelets of control planes are let in', group('controlPlane'), [
        kubeletCertificate.for(to.kubeletCertificate),
      ]),
      play('etcd runs by itself', group('etcd'), [etcd.for(etcdOf).when(usesExternalEtcd)], carefully),
      play('API servers may speak to it', group('controlPlane'), [etcdClient.for(etcdClientOf).when(usesExternalEtcd)]),
      // On all of them, or the first would wait in vain for members of etcd whose certificates have expired.
      play('Control planes have new certificates', group('controlPlane'), [certificates('renew')], {
        anyErrorsFatal: true,
      }),
      play('Control planes run with them', group('controlPlane'), [certificates('take-up')], carefully),
      play('Its administrators can speak to it', group('controlPlane'), [kubeconfig.for(to.kubeconfig)]),
      play('Kubelets are let in', group('workers'), [kubeletCertificate.for(to.kubeletCertificate)]),
    ];
  },
  { optional: ['etcd'], description: "Renew the cluster's certificates, one control plane at a time." },
);

await main(import.meta, renew);
