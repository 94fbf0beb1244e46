import { criSocket } from '../../../../kube/paths.ts';
import type { Problem } from '../../../../lib/index.ts';
import { getAtPath, getOwn, isDualStack, networkContains, splitNetworks } from '../../../../lib/internal.ts';
import { type ClusterCheck, checkEach } from '../../../core/feature.ts';
import { getDnsAddress } from '../../../core/settings.ts';
import { isControlPlane, listControlPlanes } from '../../../core/topology.ts';
import { isSameValue, parseBoolean, runsController, toList, toText } from '../../../core/values.ts';
import type { ClusterVars } from '../../../vars.ts';
import { isManagedValue, toleratedFlag } from './tolerated-flags.ts';

/** A flag or field that konverge depends on, with the reason and the alternative. */
interface Rule {
  readonly why: string;
  readonly fix: string;
  /** Returns true for values that are compatible. */
  readonly unless?: (value: unknown, vars: ClusterVars) => boolean;
  /** The cluster runs with another value, so that is reported and not refused. */
  readonly severity?: 'note';
}

type ExtraVar = Extract<keyof ClusterVars['kubeadm'], `${string}ExtraArgs` | 'kubelet' | 'kubeProxy'>;
type Table = Readonly<Record<string, Rule>>;

const setBy = (name: string): Rule => ({ why: `is set by ${name}`, fix: `set ${name} instead` });
const fixed = (why: string): Rule => ({ why, fix: 'remove it' });
const only = (rule: Rule, ...values: readonly string[]): Rule => ({
  ...rule,
  unless: (value) => values.some((accepted) => isSameValue(value, accepted)),
});
/** A comma-separated list that must contain all these entries. */
const including = (why: string, ...words: readonly string[]): Rule => ({
  why,
  fix: `include ${words.join(' and ')} in the list`,
  unless: (value) => words.every((word) => String(value).split(',').includes(word)),
});
/** A comma-separated list that must not contain this entry. */
const excluding = (why: string, word: string): Rule => ({
  why,
  fix: `remove ${word} from the list`,
  unless: (value) => !String(value).split(',').includes(word),
});
/** An address whose host may vary but whose port is fixed by the port table. */
const atPort = (port: number, why: string): Rule => ({
  why: `${why} port ${port}`,
  fix: `keep port ${port}`,
  unless: (value) =>
    String(value)
      .split(',')
      .every((address) => address.endsWith(`:${port}`)),
});
const advised = (rule: Rule): Rule => ({ ...rule, severity: 'note' });
const all = (rule: Rule, ...names: readonly string[]): Table => Object.fromEntries(names.map((name) => [name, rule]));

const certificates = fixed('kubeadm generates these certificates, and the other components depend on them');
const credentials = fixed('kubeadm writes this file and renews its certificate');
const leaderElection = only(fixed('leader election is required with several control-plane nodes'), 'true');
const identity = fixed('is derived from the inventory and differs between hosts');

const apiServer: Table = {
  'secure-port': setBy('cluster.apiPort'),
  'service-cluster-ip-range': setBy('cluster.serviceSubnet'),
  ...all(setBy('cluster.etcd: external'), 'etcd-servers', 'etcd-cafile', 'etcd-certfile', 'etcd-keyfile'),
  'advertise-address': identity,
  'bind-address': only(
    fixed('every API server must listen on the address of its own host, but this flag applies to all of them'),
    '0.0.0.0',
  ),
  ...all(certificates, 'client-ca-file', 'tls-private-key-file', 'kubelet-client-certificate', 'kubelet-client-key'),
  ...all(certificates, 'service-account-key-file', 'service-account-signing-key-file', 'requestheader-client-ca-file'),
  ...all(certificates, 'proxy-client-cert-file', 'proxy-client-key-file'),
  'tls-cert-file': { ...certificates, fix: 'remove it, and add further names to cluster.certSANs' },
  'enable-bootstrap-token-auth': only(fixed('nodes join with a bootstrap token'), 'true'),
  'allow-privileged': only(fixed('kube-proxy and the network plugin run privileged containers'), 'true'),
  'disable-admission-plugins': excluding(
    'pods, including kube-proxy, would get no service account token',
    'ServiceAccount',
  ),
  'authorization-mode': including('kubelets need the Node authorizer, and kube-system needs RBAC', 'Node', 'RBAC'),
  'anonymous-auth': {
    why: 'haproxy checks /readyz anonymously and would mark every API server as down',
    fix: 'remove it; RBAC (system:public-info-viewer) limits what anonymous clients can read',
    unless: (value) => parseBoolean(value) !== false,
  },
};

const controllerManager: Table = {
  'cluster-cidr': setBy('cluster.podSubnet'),
  'service-cluster-ip-range': setBy('cluster.serviceSubnet'),
  'cluster-name': setBy('cluster.name'),
  ...all(
    { ...setBy('node-cidr-mask-size'), unless: (_, { cluster }) => isDualStack(cluster.podSubnet) },
    'node-cidr-mask-size-ipv4',
    'node-cidr-mask-size-ipv6',
  ),
  'node-cidr-mask-size': {
    why: 'kube-controller-manager rejects it in a dual-stack cluster',
    fix: 'set node-cidr-mask-size-ipv4 or node-cidr-mask-size-ipv6 instead',
    unless: (_, { cluster }) => !isDualStack(cluster.podSubnet),
  },
  ...all(credentials, 'kubeconfig', 'authentication-kubeconfig', 'authorization-kubeconfig'),
  ...all(certificates, 'client-ca-file', 'requestheader-client-ca-file', 'root-ca-file'),
  ...all(certificates, 'service-account-private-key-file', 'cluster-signing-cert-file', 'cluster-signing-key-file'),
  'secure-port': only(fixed("kubeadm's probes use port 10257"), '10257'),
  'use-service-account-credentials': only(
    fixed('the controllers get their permissions from their service accounts'),
    'true',
  ),
  'leader-elect': leaderElection,
  controllers: {
    why: 'nodes cannot join without bootstrapsigner, which * does not enable',
    fix: 'include bootstrapsigner and tokencleaner in the list',
    unless: (value) =>
      (['bootstrapsigner', 'tokencleaner'] as const).every((name) => runsController(String(value), name)),
  },
};

const scheduler: Table = {
  ...all(credentials, 'kubeconfig', 'authentication-kubeconfig', 'authorization-kubeconfig'),
  'secure-port': only(fixed("kubeadm's probes use port 10259"), '10259'),
  'leader-elect': leaderElection,
};

const etcd: Table = {
  'data-dir': {
    why: 'must equal etcd.dataDir, which kubeadm mounts and restore writes to',
    fix: 'set etcd.dataDir instead',
  },
  ...all(identity, 'name', 'listen-client-urls', 'advertise-client-urls', 'listen-peer-urls'),
  ...all(identity, 'initial-advertise-peer-urls', 'initial-cluster', 'initial-cluster-state', 'initial-cluster-token'),
  ...all(certificates, 'cert-file', 'key-file', 'trusted-ca-file', 'peer-cert-file', 'peer-key-file'),
  'peer-trusted-ca-file': certificates,
  ...all(
    only(fixed('etcd must authenticate clients by certificate'), 'true'),
    'client-cert-auth',
    'peer-client-cert-auth',
  ),
  'force-new-cluster': only(fixed('each member would start a separate cluster'), 'false'),
  'config-file': fixed('etcd ignores all other flags when it is set'),
  'listen-metrics-urls': atPort(2381, "kubeadm's probes use"),
};

/** The kubelet assumes the scheme, and /var/run is a link to /run. */
const socketNames = [criSocket, criSocket.replace('/run/', '/var/run/')].flatMap((url) => [
  url,
  url.replace('unix://', ''),
]);
const runtime = only(fixed('konverge runs containerd on its default socket'), ...socketNames);
const dns: Rule = {
  why: 'is not a list of IP addresses',
  fix: 'remove it to use the tenth address of cluster.serviceSubnet, or list DNS Services or link-local caches',
  unless(value, { cluster }) {
    const addresses = toList(value).map(toText);
    // NodeLocal DNSCache uses a link-local address. The default alone gets the note that it is redundant.
    const networks = ['169.254.0.0/16', ...splitNetworks(cluster.serviceSubnet)];
    return (
      addresses.join() !== getDnsAddress(cluster) &&
      addresses.every((address) => networks.some((network) => networkContains(network, address)))
    );
  },
};
const kubeletPort = only(
  fixed('the API server, firewall rules and preflight expect the kubelet on port 10250'),
  '10250',
);
const healthPort = only(fixed('kubeadm waits for the kubelet at port 10248'), '10248');
const manifests = only(
  fixed('kubeadm writes the control-plane manifests to /etc/kubernetes/manifests'),
  '/etc/kubernetes/manifests',
);
const systemd = only(fixed('must match the cgroup driver of containerd, which is systemd'), 'systemd');
const kubeletAddress = only(
  {
    why: 'the API server reaches the kubelet at the address of the host',
    fix: 'remove it, or set the address of each host in its host_vars',
  },
  '0.0.0.0',
  '::',
);
const healthAddress = only(
  fixed('kubeadm checks the health of the kubelet at 127.0.0.1'),
  '127.0.0.1',
  '0.0.0.0',
  '::',
);
const server = only(fixed('kubectl logs and exec need the kubelet server'), 'true');
const delegatedAuth = fixed('the kubelet must delegate authentication and authorization to the API server');
const authentication = only(delegatedAuth, 'true');
const authorization = only(delegatedAuth, 'Webhook');
const registration = only(fixed('the host cannot join unless the kubelet registers a Node'), 'true');
const rotation = only(fixed('the client certificate of the kubelet would expire after a year'), 'true');

const kubeletFlags: Table = {
  'node-ip': { why: 'is set to the address of the host', fix: 'set address in hosts.ts instead' },
  'hostname-override': { why: 'is set to the name of the host', fix: 'rename the host in hosts.ts instead' },
  'pod-infra-container-image': setBy('versions.pause'),
  'cluster-domain': setBy('cluster.dnsDomain'),
  'container-runtime': only(runtime, 'remote'),
  'container-runtime-endpoint': runtime,
  ...all(credentials, 'config', 'kubeconfig', 'bootstrap-kubeconfig'),
  ...all(certificates, 'client-ca-file', 'cert-dir'),
  'root-dir': { why: 'must be an absolute path', fix: 'remove it; for more space, mount a disk at /var/lib/kubelet' },
  'cluster-dns': dns,
  'cgroup-driver': systemd,
  address: kubeletAddress,
  port: kubeletPort,
  'healthz-port': healthPort,
  'pod-manifest-path': manifests,
  'register-node': registration,
  'rotate-certificates': rotation,
  'healthz-bind-address': advised(healthAddress),
  'authentication-token-webhook': advised(authentication),
  'authorization-mode': advised(authorization),
  'enable-server': advised(server),
};

const document = fixed('identifies the configuration document and cannot be changed');

const kubeletFields: Table = {
  ...all(document, 'kind', 'apiVersion'),
  clusterDomain: setBy('cluster.dnsDomain'),
  clusterDNS: dns,
  cgroupDriver: systemd,
  containerRuntimeEndpoint: runtime,
  address: kubeletAddress,
  port: kubeletPort,
  healthzPort: healthPort,
  healthzBindAddress: healthAddress,
  staticPodPath: manifests,
  'authentication.x509.clientCAFile': certificates,
  'authentication.webhook.enabled': authentication,
  'authorization.mode': authorization,
  registerNode: registration,
  enableServer: server,
  rotateCertificates: rotation,
};

/** The empty string selects kube-proxy's default, iptables. */
const proxyModes = ['', 'iptables', 'ipvs', 'nftables'];

const kubeProxyFields: Table = {
  ...all(document, 'kind', 'apiVersion'),
  clusterCIDR: setBy('cluster.podSubnet'),
  'clientConnection.kubeconfig': credentials,
  hostnameOverride: identity,
  mode: only({ why: 'is not a kube-proxy mode', fix: 'use iptables, ipvs or nftables' }, ...proxyModes),
  healthzBindAddress: atPort(10_256, 'load balancers, firewall rules and preflight expect'),
  metricsBindAddress: atPort(10_249, 'preflight reserves'),
};

/** The rules, by the `kubeadm` var that they apply to. A dot in a key selects a nested field. */
const reservedFlags: Readonly<Record<ExtraVar, Table>> = {
  apiServerExtraArgs: apiServer,
  controllerManagerExtraArgs: controllerManager,
  schedulerExtraArgs: scheduler,
  etcdExtraArgs: etcd,
  kubeletExtraArgs: kubeletFlags,
  kubelet: kubeletFields,
  kubeProxy: kubeProxyFields,
};

/** Returns the reason why konverge depends on this flag, or undefined if it does not. */
export const findReservedFlag = (name: ExtraVar, flag: string): string | undefined => {
  const rule = getOwn(reservedFlags[name], flag);
  return rule?.severity === undefined ? rule?.why : undefined;
};

/** Whether konverge gives the flag this value anyway. */
export const isRedundantFlag = (name: ExtraVar, flag: string, value: unknown, vars: ClusterVars): boolean =>
  isManagedValue(`${name}.${flag}`, value, vars);

export interface FlagHost {
  readonly address: string;
  readonly isControlPlane: boolean;
}

/**
 * Whether this host can have a value that others cannot: a kubelet may listen only at its own address, which is where the
 * API server reaches it, and a worker needs no static pods.
 */
export const suitsHost = (name: string, flag: string, value: unknown, host: FlagHost): boolean =>
  ['kubelet', 'kubeletExtraArgs'].includes(name) &&
  (flag === 'address'
    ? value === host.address
    : ['staticPodPath', 'pod-manifest-path'].includes(flag) && value === '' && !host.isControlPlane);

/** Returns the reason why the flag cannot have this value, or undefined if it can. */
export const findFlagConflict = (
  name: ExtraVar,
  flag: string,
  value: unknown,
  vars: ClusterVars,
): string | undefined =>
  getOwn(reservedFlags[name], flag)?.unless?.(value, vars) === true ? undefined : findReservedFlag(name, flag);

/** Checks that no extra flag or field contradicts the configuration that konverge manages. */
export const checkReservedFlags: ClusterCheck = (hosts) => {
  const controlPlanes = listControlPlanes(hosts);
  const problems = checkEach(hosts, (vars) =>
    Object.entries(reservedFlags).flatMap(([name, table]) =>
      Object.entries(table).flatMap(([flag, { why, fix, unless, severity }]): readonly Problem[] => {
        const path = ['kubeadm', name, ...flag.split('.')];
        const value = getAtPath(vars, path);
        if (value === undefined || unless?.(value, vars) === true) return [];
        const note = severity === 'note' ? why : toleratedFlag(`${name}.${flag}`, value, vars, controlPlanes);
        if (note === undefined) return [{ path, message: why, fix }];
        return [{ path, message: note, fix, severity: 'note' }];
      }),
    ),
  );
  const byName = new Map(problems.length === 0 ? [] : hosts.map((host) => [host.name, host]));
  return problems.filter(({ host: hostName = '', path }) => {
    const host = byName.get(hostName);
    if (host === undefined) return true;
    const [, name = '', flag = ''] = path.map(String);
    const value = getAtPath(host.vars, ['kubeadm', name, flag]);
    return !suitsHost(name, flag, value, { address: host.address, isControlPlane: isControlPlane(host) });
  });
};
