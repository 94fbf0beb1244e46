import { criSocket } from '../../lib/kubernetes/internal.ts';
import type { ClusterVars } from '../schema/index.ts';

/** A flag or field that something here relies on: why it is no operator's to say, and what to do instead. */
export interface Own {
  readonly why: string;
  readonly fix: string;
  /** values under which all goes on as it is */
  readonly unless?: (value: unknown) => boolean;
}

type ExtraVar = Extract<keyof ClusterVars['kubeadm'], `${string}ExtraArgs` | 'kubelet' | 'kubeProxy'>;
type Table = Readonly<Record<string, Own>>;

const leaveOut = 'leave it out';
const saidBy = (name: string): Own => ({ why: `${name} says it`, fix: `write ${name} instead` });
const fixed = (why: string): Own => ({ why, fix: leaveOut });
const only = (own: Own, ...values: readonly string[]): Own => ({
  ...own,
  unless: (value) => values.includes(String(value)),
});
/** A list that may say more than these words, and not less. */
const atLeast = (why: string, ...words: readonly string[]): Own => ({
  why,
  fix: `name ${words.join(' and ')} too`,
  unless: (value) => words.every((word) => String(value).split(',').includes(word)),
});
/** A list in which this word has no place. */
const without = (why: string, word: string): Own => ({
  why,
  fix: `take ${word} out of it`,
  unless: (value) => !String(value).split(',').includes(word),
});
/** An address may be chosen, the port is in the table of ports. */
const atPort = (port: number, why: string): Own => ({
  why: `${why} port ${port}`,
  fix: `keep port ${port}`,
  unless: (value) =>
    String(value)
      .split(',')
      .every((each) => each.endsWith(`:${port}`)),
});
const all = (own: Own, ...names: readonly string[]): Table => Object.fromEntries(names.map((name) => [name, own]));

const certificates = fixed('kubeadm makes these certificates, and every other component knows them');
const credentials = fixed('kubeadm writes this file, and renews what is in it');
const oneOfMany = only(fixed('on several control planes one alone may act'), 'true');
const identity = fixed('it is different on each host, and follows from the inventory');

const apiServer: Table = {
  ...all(saidBy('cluster.apiPort'), 'secure-port'),
  ...all(saidBy('cluster.serviceSubnet'), 'service-cluster-ip-range'),
  ...all(saidBy('cluster.etcd: external'), 'etcd-servers', 'etcd-cafile', 'etcd-certfile', 'etcd-keyfile'),
  'advertise-address': identity,
  'bind-address': only(fixed('haproxy and the host itself both ask it'), '0.0.0.0'),
  ...all(certificates, 'client-ca-file', 'tls-private-key-file', 'kubelet-client-certificate', 'kubelet-client-key'),
  ...all(certificates, 'service-account-key-file', 'service-account-signing-key-file', 'requestheader-client-ca-file'),
  ...all(certificates, 'proxy-client-cert-file', 'proxy-client-key-file'),
  'tls-cert-file': { ...certificates, fix: 'more names for it: cluster.certSANs' },
  'enable-bootstrap-token-auth': only(fixed('hosts join by such a token'), 'true'),
  'allow-privileged': only(fixed('kube-proxy and the network plugin are privileged'), 'true'),
  'disable-admission-plugins': without('pods would have no token, and kube-proxy is one of them', 'ServiceAccount'),
  'authorization-mode': atLeast('kubelets and everything in kube-system have their rights by them', 'Node', 'RBAC'),
  'anonymous-auth': {
    why: 'haproxy asks /readyz without a name: it would take every API server for down',
    fix: 'leave it out; who may ask what without a name is for RBAC (system:public-info-viewer) to say',
    unless: (value) => value !== 'false',
  },
};

const controllerManager: Table = {
  ...all(saidBy('cluster.podSubnet'), 'cluster-cidr'),
  ...all(saidBy('cluster.serviceSubnet'), 'service-cluster-ip-range'),
  ...all(saidBy('cluster.name'), 'cluster-name'),
  ...all(saidBy('node-cidr-mask-size'), 'node-cidr-mask-size-ipv4', 'node-cidr-mask-size-ipv6'),
  ...all(credentials, 'kubeconfig', 'authentication-kubeconfig', 'authorization-kubeconfig'),
  ...all(certificates, 'client-ca-file', 'requestheader-client-ca-file', 'root-ca-file'),
  ...all(certificates, 'service-account-private-key-file', 'cluster-signing-cert-file', 'cluster-signing-key-file'),
  'secure-port': only(fixed("kubeadm's probes ask port 10257"), '10257'),
  'use-service-account-credentials': only(
    fixed('each controller has rights of its own, and they together none'),
    'true',
  ),
  'leader-elect': oneOfMany,
  controllers: atLeast('hosts join by what these do', 'bootstrapsigner', 'tokencleaner'),
};

const scheduler: Table = {
  ...all(credentials, 'kubeconfig', 'authentication-kubeconfig', 'authorization-kubeconfig'),
  'secure-port': only(fixed("kubeadm's probes ask port 10259"), '10259'),
  'leader-elect': oneOfMany,
};

const etcd: Table = {
  ...all(saidBy('etcd.dataDir'), 'data-dir'),
  ...all(identity, 'name', 'listen-client-urls', 'advertise-client-urls', 'listen-peer-urls'),
  ...all(identity, 'initial-advertise-peer-urls', 'initial-cluster', 'initial-cluster-state', 'initial-cluster-token'),
  ...all(certificates, 'cert-file', 'key-file', 'trusted-ca-file', 'peer-cert-file', 'peer-key-file'),
  ...all(certificates, 'peer-trusted-ca-file'),
  ...all(only(fixed('every client shows a certificate'), 'true'), 'client-cert-auth', 'peer-client-cert-auth'),
  ...all(fixed('it would begin a cluster of its own'), 'force-new-cluster'),
  'config-file': fixed('etcd would read no flag beside it'),
  'listen-metrics-urls': atPort(2381, "kubeadm's probes ask"),
};

const runtime = only(fixed('containerd is what runs here, at its own socket'), criSocket);
const dns: Own = {
  ...saidBy('cluster.serviceSubnet'),
  fix: 'leave it out: it is the tenth address of cluster.serviceSubnet',
  // A cache on every node (NodeLocal DNSCache) has a link-local address.
  unless: (value) => [value].flat().every((each) => String(each).startsWith('169.254.')),
};
const kubeletPort = only(fixed('API servers, firewall and preflight know the kubelet at port 10250'), '10250');
const healthPort = only(fixed('kubeadm waits for the kubelet at port 10248'), '10248');
const manifests = only(fixed('kubeadm puts the control plane there'), '/etc/kubernetes/manifests');
const systemd = only(fixed('containerd leaves cgroups to systemd, and both must do alike'), 'systemd');
const kubeletAddress = only(fixed('API servers ask it at the address of the host'), '0.0.0.0');
const asksApi = 'who may ask the kubelet is for the API server to say';

const kubeletFlags: Table = {
  'node-ip': { why: 'it is the address of the host', fix: 'write address in hosts.ts' },
  'hostname-override': { why: 'it is the name of the host', fix: 'name the host so in hosts.ts' },
  ...all(saidBy('versions.pause'), 'pod-infra-container-image'),
  ...all(saidBy('cluster.dnsDomain'), 'cluster-domain'),
  'container-runtime': only(runtime, 'remote'),
  'container-runtime-endpoint': runtime,
  ...all(credentials, 'config', 'kubeconfig', 'bootstrap-kubeconfig'),
  ...all(certificates, 'client-ca-file', 'cert-dir'),
  'root-dir': { why: '/var/lib/kubelet is looked at, and emptied by a reset', fix: 'mount a disk there' },
  'cluster-dns': dns,
  'cgroup-driver': systemd,
  address: kubeletAddress,
  port: kubeletPort,
  'healthz-port': healthPort,
  'pod-manifest-path': manifests,
  'register-node': only(fixed('a host that is no Node never joins'), 'true'),
  'rotate-certificates': only(fixed('its certificate would end after a year'), 'true'),
};

const document = fixed('it is what makes this document the one it is');

const kubeletFields: Table = {
  ...all(document, 'kind', 'apiVersion'),
  ...all(saidBy('cluster.dnsDomain'), 'clusterDomain'),
  clusterDNS: dns,
  cgroupDriver: systemd,
  containerRuntimeEndpoint: runtime,
  address: kubeletAddress,
  port: kubeletPort,
  healthzPort: healthPort,
  healthzBindAddress: only(fixed('kubeadm asks it at 127.0.0.1'), '127.0.0.1', '0.0.0.0'),
  staticPodPath: manifests,
  'authentication.x509.clientCAFile': certificates,
  'authentication.webhook.enabled': only(fixed(asksApi), 'true'),
  'authorization.mode': only(fixed(asksApi), 'Webhook'),
  registerNode: only(fixed('a host that is no Node never joins'), 'true'),
  enableServer: only(fixed('nobody could ask it for logs'), 'true'),
  rotateCertificates: only(fixed('its certificate would end after a year'), 'true'),
};

/** '' is its own choice: iptables. */
const proxyModes = ['', 'iptables', 'ipvs', 'nftables'];

const kubeProxyFields: Table = {
  ...all(document, 'kind', 'apiVersion'),
  ...all(saidBy('cluster.podSubnet'), 'clusterCIDR'),
  'clientConnection.kubeconfig': credentials,
  hostnameOverride: identity,
  mode: only({ why: 'kube-proxy does not know it', fix: 'write iptables, ipvs or nftables' }, ...proxyModes),
  healthzBindAddress: atPort(10_256, 'load balancers, firewall and preflight know'),
  metricsBindAddress: atPort(10_249, 'preflight keeps free'),
};

/** By the var of `kubeadm` that could overrule them; dots lead into a field. */
export const ownFlags: ReadonlyMap<ExtraVar, Table> = new Map<ExtraVar, Table>([
  ['apiServerExtraArgs', apiServer],
  ['controllerManagerExtraArgs', controllerManager],
  ['schedulerExtraArgs', scheduler],
  ['etcdExtraArgs', etcd],
  ['kubeletExtraArgs', kubeletFlags],
  ['kubelet', kubeletFields],
  ['kubeProxy', kubeProxyFields],
]);
