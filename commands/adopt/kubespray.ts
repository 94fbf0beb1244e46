// How the hosts of Kubespray differ from those of plain kubeadm. All paths are its defaults.

import { kubesprayRenewalTimer } from '../../kube/certificates/timer.ts';
import { parseCertificate } from '../../kube/etcd/external/certificate.ts';
import { certificateDays } from '../../kube/etcd/external/vars.ts';
import { type Found, onlyIf, required, suggested, unmanaged } from './findings.ts';

export const kubespray = {
  kubeletEnv: '/etc/kubernetes/kubelet.env',
  kubeletConfig: '/etc/kubernetes/kubelet-config.yaml',
  kubeletUnit: '/etc/systemd/system/kubelet.service',
  kubeadmConfig: '/etc/kubernetes/kubeadm-config.yaml',
  /** /etc/kubernetes/pki is a link to it. */
  certificates: '/etc/kubernetes/ssl',
  /** The static pods that serve the API at localhost on workers. */
  proxies: ['/etc/kubernetes/manifests/nginx-proxy.yml', '/etc/kubernetes/manifests/haproxy.yml'],
  etcdEnv: '/etc/etcd.env',
  renewalTimer: kubesprayRenewalTimer,
  /** containerd's default OCI specification, with a limit of open files. */
  runtimeSpec: '/etc/containerd/cri-base.json',
} as const;

export const kubesprayFiles = [
  kubespray.kubeletEnv,
  kubespray.kubeletConfig,
  kubespray.kubeletUnit,
  kubespray.etcdEnv,
  kubespray.renewalTimer,
];

interface HostFiles {
  readonly files: ReadonlyMap<string, string>;
}

export const isKubesprayNode = ({ files }: HostFiles): boolean => files.has(kubespray.kubeletEnv);

export const listLocalProxies = (host: HostFiles): readonly string[] =>
  isKubesprayNode(host) ? kubespray.proxies.filter((path) => host.files.has(path)) : [];

/** Replaces the directory of the certificates with kubeadm's. */
export const withKubeadmPaths = (host: HostFiles, text: string): string =>
  isKubesprayNode(host) ? text.replaceAll(/\/etc\/kubernetes\/ssl(?![\w.-])/g, '/etc/kubernetes/pki') : text;

/** Returns the settings of etcd.service under the names of their flags. It is empty on a host without that service. */
export const readEtcdEnv = ({ files }: HostFiles): ReadonlyMap<string, string> =>
  new Map(
    [...(files.get(kubespray.etcdEnv) ?? '').matchAll(/^ETCD_(\w+)=(["']?)(.*)\2$/gm)].map(
      ([, name = '', , value = '']) => [name.toLowerCase().replaceAll('_', '-'), value],
    ),
  );

/** The role etcd sets these, or etcd 3.6 no longer has them. */
const replacedEtcdFlags =
  /^(?:name|initial-(?:cluster|advertise).*|(?:advertise|listen)-(?:client|peer)-urls|(?:peer-)?(?:trusted-ca-file|cert-file|key-file|client-cert-auth)|proxy|enable-v2)$/;

function readEtcdFlag([flag, value]: readonly [string, string]): readonly Found[] {
  switch (flag) {
    case 'data-dir':
      return required('etcd.dataDir', value);
    case 'heartbeat-interval':
      return required('etcd.heartbeatInterval', Number(value));
    case 'election-timeout':
      return required('etcd.electionTimeout', Number(value));
    case 'snapshot-count':
      return required('etcd.snapshotCount', Number(value));
    case 'quota-backend-bytes':
      return required('etcd.quota', Math.ceil(Number(value) / 2 ** 20));
    default:
      return onlyIf(!replacedEtcdFlags.test(flag), required(['etcd', 'extraArgs', flag], value));
  }
}

/** Reads the longest lifetime of the certificates of etcd's members. All hosts share it, because clients get it too. */
export function readEtcdCertificateDays(members: readonly HostFiles[]): readonly Found[] {
  const lifetimes = members.flatMap((host) => {
    const certificate = parseCertificate(host.files.get(readEtcdEnv(host).get('cert-file') ?? '') ?? '');
    if (certificate === undefined) return [];
    return Math.round((Date.parse(certificate.validTo) - Date.parse(certificate.validFrom)) / 86_400_000);
  });
  const days = certificateDays.safeParse(Math.max(0, ...lifetimes)).data;
  return onlyIf(days !== certificateDays.parse(undefined), suggested('etcd.certificateDays', days));
}

/** Reads what only a host of Kubespray has. */
export const readKubespray = (host: HostFiles): readonly Found[] => [
  ...[...readEtcdEnv(host)].flatMap(readEtcdFlag),
  ...onlyIf(host.files.has(kubespray.renewalTimer), required('certificates.schedule', 'weekly')),
  ...onlyIf(
    /^IPAddress(?:Allow|Deny)=/m.test(host.files.get(kubespray.kubeletUnit) ?? ''),
    unmanaged(
      "the IP filter of the kubelet's unit moves to a drop-in; a new node will lack it, and it must admit a new control-plane node",
    ),
  ),
];
