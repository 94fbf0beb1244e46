import type { StaticPod } from '../control-plane/static-pod.ts';
import type { ExternalEtcd } from '../kubeadm/settings.ts';

const folder = '/etc/kubernetes';
const pki = `${folder}/pki`;

/** A certificate's name in `kubeadm certs renew`, and the file that contains it. */
export interface Certificate {
  readonly name: string;
  readonly path: string;
}

/** A static pod and the certificates that it reads only at startup. */
export interface Consumer {
  readonly name: StaticPod;
  readonly paths: readonly string[];
  /** The port on which it serves the first of those certificates. */
  readonly port?: number;
}

/** The settings that determine the certificates and who reads them. */
export interface CertificateLayout {
  readonly apiPort: number;
  readonly etcd: { readonly external?: ExternalEtcd | undefined };
}

/** Source: https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-certs/ */
export function listCertificates(settings: CertificateLayout): readonly Certificate[] {
  const named = (name: string, path: string): Certificate => ({ name, path });
  const etcd = ['server', 'peer', 'healthcheck-client'].map((name) => named(`etcd-${name}`, `${pki}/etcd/${name}.crt`));
  const stacked = settings.etcd.external === undefined;
  return [
    ...(stacked ? [...etcd, named('apiserver-etcd-client', `${pki}/apiserver-etcd-client.crt`)] : []),
    ...['apiserver', 'apiserver-kubelet-client', 'front-proxy-client'].map((name) => named(name, `${pki}/${name}.crt`)),
    ...['admin.conf', 'super-admin.conf', 'controller-manager.conf', 'scheduler.conf'].map((name) =>
      named(name, `${folder}/${name}`),
    ),
  ];
}

/** Lists the components in restart order, dependencies first. */
export function listConsumers(settings: CertificateLayout): readonly Consumer[] {
  const { external } = settings.etcd;
  const etcdClientCertificate = external === undefined ? `${pki}/apiserver-etcd-client.crt` : external.certFile;
  const etcd: Consumer = { name: 'etcd', paths: [`${pki}/etcd/server.crt`, `${pki}/etcd/peer.crt`], port: 2379 };
  return [
    ...(external === undefined ? [etcd] : []),
    {
      name: 'kube-apiserver',
      paths: [
        `${pki}/apiserver.crt`,
        `${pki}/apiserver-kubelet-client.crt`,
        `${pki}/front-proxy-client.crt`,
        etcdClientCertificate,
      ],
      port: settings.apiPort,
    },
    { name: 'kube-controller-manager', paths: [`${folder}/controller-manager.conf`] },
    { name: 'kube-scheduler', paths: [`${folder}/scheduler.conf`] },
  ];
}
