import { rootCertificates } from 'node:tls';
import { busyboxImage, mirror, network } from '../../lab/layout.ts';
import { all, each, sha256, undoneMap } from './entries.ts';
import { type Entry, fixed, kept, type Section, stateless, undone } from './outcomes.ts';
import { statelessVars } from './stateless-vars.ts';

/**
 * What `site` does after each var of the cluster was set and then reverted to its default. The outcomes are model-labelled.
 * test/cluster/features/leftovers covers a revert to a value such as `firewall: unmanaged`.
 */

export const password = 'revert-sweep-password';
/** Users that a host must have for the samples. */
export const accounts = ['ada', 'bob', 'cyd'];

const [certificate = ''] = rootCertificates;
const login = { user: 'robot', password };
const localMirror = { mirrors: ['https://127.0.0.1:5001'] };
const proxyUrl = `http://robot:${password}@127.0.0.1:3128`;

const pod = (name: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'kube-system' },
    spec: {
      hostNetwork: true,
      containers: [{ name, image: busyboxImage, command: ['sh', '-c', 'trap exit TERM; sleep infinity & wait'] }],
    },
  });

const addon = (...names: string[]) => ({
  sweep: {
    objects: names.map((name) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'default' } })),
  },
});

const components = 'apiServer controllerManager scheduler';

const hostBatch: Section = {
  batch: 'host',
  vars: {
    'cluster.nodeNetwork': undone(network.subnet, { with: { firewall: 'rules' } }),
    // update-ca-certificates leaves a link without a target.
    trustedCAs: undone(certificate, { inert: /^file \/etc\/ssl\/certs\/konverge\.pem mode 777 / }),
    'packages.extra': kept(['ipvsadm'], 'was removed from packages.extra', {
      stays: /ipvsadm|libnl|^package libpopt/,
    }),
    timezone: undone('Asia/Tokyo', { given: { timezone: 'UTC' } }),
    ...all('chrony', undone, { pools: [network.mirror], allow: [network.subnet], extra: 'logchange 2' }),
    sysctl: undone(
      {
        'net.ipv4.ip_unprivileged_port_start': 80,
        'net.ipv4.tcp_rmem': '4096 65536 999999',
        'net.ipv4.ip_local_reserved_ports': '29000',
      },
      { edited: { 'net/ipv4/ip_unprivileged_port_start': 81, 'net.ipv4.tcp_fin_timeout': 31 } },
    ),
    // firewalld is stopped and disabled.
    firewall: undone('rules', { inert: /^file \/etc\/firewalld\// }),
    'firewalld.extra': undone(['9100/tcp', '9101/tcp'], { edited: ['9102/tcp'], with: { firewall: 'rules' } }),
    'containerd.registries': undone(
      { _default: localMirror, 'one.test': { skipVerify: true }, 'two.test': { ...localMirror, ...login } },
      { edited: { 'one.test': { skipVerify: true }, 'renamed.test': { ...localMirror, ...login } } },
    ),
    'containerd.logins': undoneMap(login, (name) => `${name}.login.test`),
    'containerd.environment': undoneMap('1'),
    ...all('containerd', undone, {
      openFiles: 19_000,
      limits: { CORE: 0 },
      slice: 'runtime.slice',
      startsBeforeKubelet: false,
      extra: '[metrics]\naddress = "127.0.0.1:1338"',
    }),
    'crictl.timeout': undone(20),
    'nerdctl.namespace': undone('default'),
    'helm.enabled': kept(true, '.enabled is false, but it is still installed', { stays: /bin\/helm / }),
    ...all('haproxy', undone, {
      livenessPort: 8405,
      maxConnections: 1500,
      connectTimeout: 6,
      idleTimeout: 600,
      nodeLocalInterval: 2,
      fall: 30,
      rise: 2,
    }),
    // The kubelet collects an unused image.
    'images.extra': undone([busyboxImage], { inert: /^image .*busybox/ }),
    staticPods: undone({ 'one.yaml': pod('one'), 'two.yaml': pod('two') }, { edited: { 'renamed.yaml': pod('two') } }),
    'node.labels': undoneMap('a'),
    'node.annotations': undoneMap('a'),
    'node.taints': undoneMap('PreferNoSchedule'),
    'kubeconfig.users': undone(['root', 'ada', 'bob'], { edited: ['root', 'cyd'] }),
    'certificates.schedule': undone('monthly', { edited: 'never' }),
    'certificates.days': undone(100, { with: { 'certificates.schedule': 'monthly' } }),
    'backup.schedule': undone('02:30'),
    'backup.keep': undone(3),
  },
};

const buildkitNote = 'buildkit.enabled is not set';
const buildkit = { stays: /^(?!password).*(?:buildkit|buildctl)/, with: { 'buildkit.enabled': true } };

const clusterBatch: Section = {
  batch: 'cluster',
  vars: {
    'cluster.name': undone('renamed'),
    'cluster.certSANs': undone(['one.test', 'two.test'], { edited: ['renamed.test'] }),
    'proxy.http': undone(proxyUrl),
    'proxy.https': undone(proxyUrl.replace('3128', '3129'), { with: { 'proxy.http': proxyUrl } }),
    'proxy.except': undone([network.mirror, new URL(mirror.url).hostname], { with: { 'proxy.http': proxyUrl } }),
    'buildkit.enabled': kept(true, buildkitNote, buildkit),
    'buildkit.namespace': kept('default', buildkitNote, buildkit),
    'buildkit.useContainerdSettings': kept(true, buildkitNote, buildkit),
    'kubeadm.taintControlPlanes': undone(true),
    'kubeadm.kubelet': undone({ readOnlyPort: 10_255, maxPods: 90 }, { edited: { maxPods: 90 } }),
    'kubeadm.kubeletExtraArgs': undone({ v: '1', 'registry-qps': '7' }, { edited: { v: '1' } }),
    'kubeadm.kubeProxy': undone({ metricsBindAddress: '0.0.0.0:10249' }),
    ...each(
      components,
      (name) => `kubeadm.${name}ExtraArgs`,
      undone({ v: '1', profiling: 'false' }, { edited: { v: '1' } }),
    ),
    'kubeadm.etcdExtraArgs': undone({ 'log-level': 'warn' }),
    ...each(
      components,
      (name) => `kubeadm.${name}ExtraVolumes`,
      undone([{ name: 'srv', hostPath: '/srv', mountPath: '/srv' }]),
    ),
    ...each(`${components} etcd`, (name) => `kubeadm.pods.${name}.resources.requests`, undone({ memory: '128Mi' })),
    ...each(`${components} etcd`, (name) => `kubeadm.pods.${name}.resources.limits`, undone({ memory: '2Gi' })),
    ...each(`${components} etcd`, (name) => `kubeadm.pods.${name}.env`, undone({ GOGC: '90' })),
    ...each(components, (name) => `componentFiles.${name}`, undoneMap({ content: password, secret: true })),
    'componentFiles.etcd': undone({ one: { content: password, secret: true, flag: 'peer-crl-file' } }),
    'componentFiles.kubelet': undone({ one: { content: `nameserver ${network.mirror}\n`, flag: 'resolv-conf' } }),
    'security.audit.directory': kept('/var/log/sweep', 'security.audit no longer uses', {
      stays: /\/var\/log\/sweep\//,
    }),
    ...all('security.audit', undone, {
      policy: 'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: Metadata, verbs: [create] }]\n',
      maxSize: 10,
      maxBackups: 2,
      maxAge: 2,
    }),
    ...all('security.podSecurity', undone, {
      enforce: 'privileged',
      warn: 'baseline',
      audit: 'baseline',
      version: 'v1.29',
      'exemptions.namespaces': ['default'],
      'exemptions.usernames': ['ada'],
      'exemptions.runtimeClasses': ['other'],
    }),
    'security.oidc': undone([{ issuer: 'https://127.0.0.1:5556', audiences: ['kubectl'] }]),
    // Certificates that were issued meanwhile keep their lifetime.
    'certificates.validityDays': undone(400),
    ...all('calico', undone, { mode: 'CrossSubnet', mtu: 1400, autodetection: 'interface=eth0' }),
    'coredns.stubDomains': undoneMap([network.mirror], (name) => `${name}.test`),
    ...all('coredns', undone, {
      upstreams: [network.mirror],
      'forward.policy': 'sequential',
      'forward.preferUdp': true,
      'forward.forceTcp': true,
      'forward.maxConcurrent': 500,
      'forward.maxFails': 3,
      'forward.healthCheck': '2s',
      'forward.expire': '20s',
      'resources.requests': { memory: '80Mi' },
      'resources.limits': { memory: '300Mi' },
    }),
    addons: kept(addon('sweep-one', 'sweep-two'), 'is installed, but the vars do not list it', {
      edited: addon('sweep-renamed'),
      stays: /^ConfigMap \S+(?:sweep-renamed|addon-sweep) /,
    }),
  },
};

const keptVersion = (sample: unknown): Entry => kept(sample, 'is not set. Run');
const mirrors = Object.fromEntries(
  ['kubernetesPackages', 'releases', 'calicoManifests'].map((key) => [key, 'https://mirror.test']),
);
const ownMirror = { mirror: { ...mirrors, imageRepository: 'mirror.test', calicoImages: 'mirror.test' } };
const packageMirror = (sample: unknown): Entry =>
  kept(sample, 'an earlier package mirror', { with: { 'mirror.packageMirror.debian': 'https://mirror.test/debian' } });

const plugin = (name: string, key: string, version: string, vars: Section['vars']): Section => ({
  given: { 'network.plugin': name },
  vars: {
    [`network.${key}.version`]: kept(version, 'its version is not set', {
      with: { [`network.${key}.sha256`]: sha256 },
    }),
    [`network.${key}.imageRegistry`]: undone('mirror.test'),
    [`network.${key}.sha256`]: undone(sha256),
    [`network.${key}.timeout`]: stateless(60),
    ...vars,
  },
});

/** These need other hosts, programs or downloads than one lab host has, or would change the machine's own kernel. */
const otherSections: readonly Section[] = [
  {
    vars: {
      'cluster.endpoint.localhost': undone(true),
      'cluster.etcd': fixed('external'),
      'versions.kubernetes': fixed('1.35.0'),
      ...all('versions', keptVersion, {
        containerd: '1.6.33',
        runc: '1.1.12',
        cniPlugins: '1.4.0',
        crictl: '1.29.0',
        nerdctl: '2.0.5',
        calico: '3.28.0',
      }),
      'versions.pause': undone('3.9'),
      kubernetesKeyUrl: undone('https://mirror.test/key'),
      'calico.variant': kept('plain', 'Typha'),
      ...all('calico', undone, { typhaReplicas: 1, nftables: true }),
      nonClusterHosts: stateless('ignore'),
      'chrony.keepSources': undone(false, { given: { 'chrony.pools': ['time.test'] } }),
      'chrony.nts': undone(true, { given: { 'chrony.pools': ['time.test'] } }),
      'chrony.servers': undone(['time.test'], { given: { 'chrony.pools': ['time.test'] } }),
      kernelModules: undone(['dummy']),
      networkManager: undone('leave'),
      selinux: undone('enforcing'),
      'containerd.restrictOomScoreAdj': undone(true),
      'cniPlugins.plugins': undone(['bridge', 'loopback', 'portmap']),
      'nerdctl.enabled': undone(false),
      ...all('kubeadm', undone, {
        'coreDnsImage.imageRepository': 'mirror.test',
        'coreDnsImage.imageTag': 'v1.11.1',
        'etcdImage.imageRepository': 'mirror.test',
        'etcdImage.imageTag': '3.6.5-0',
      }),
      'security.encryption': kept(true, 'the Secrets stay encrypted'),
      'coredns.forward.tlsServername': undone('dns.test', { with: { 'coredns.upstreams': [network.mirror] } }),
      'coredns.onePerNode': undone(true),
      'certificates.caValidityDays': fixed(4000),
      ...each(
        'kubernetes frontProxy etcd',
        (name) => `certificates.authorities.${name}.certificate`,
        fixed(certificate),
      ),
      ...each('kubernetes frontProxy etcd', (name) => `certificates.authorities.${name}.key`, fixed('PEM key')),
    },
  },
  {
    given: { 'buildkit.enabled': true, 'helm.enabled': true },
    vars: { 'versions.buildkit': keptVersion('0.12.5'), 'versions.helm': undone('4.2.0') },
  },
  {
    given: { 'cluster.endpoint': { name: 'api.test', port: 8443 } },
    vars: {
      'cluster.endpoint.vip': undone('192.168.10.240', { foundOnHost: /^\/etc\/(?:haproxy|keepalived)\// }),
      'cluster.endpoint.host': undone('192.168.10.241'),
    },
  },
  {
    given: { 'cluster.endpoint.vip': '192.168.10.240' },
    vars: {
      'haproxy.interval': undone(3),
      ...all('keepalived', undone, {
        interface: 'eth0',
        virtualRouterId: 52,
        weight: -70,
        authPass: 'secret12',
        interval: 4,
        fall: 4,
        rise: 3,
        unicast: false,
        priority: 120,
      }),
    },
  },
  {
    given: { 'cluster.etcd': 'external' },
    vars: {
      'versions.etcd': kept('3.6.1', 'is not set. Run', { with: { checksums: { 'etcd-3.6.1': { amd64: sha256 } } } }),
      ...all('etcd', undone, {
        heartbeatInterval: 150,
        electionTimeout: 2000,
        quota: 4096,
        snapshotCount: 5000,
        extraArgs: { 'log-level': 'warn' },
        certificateDays: 400,
      }),
      'etcd.assumeNoCluster': stateless(['mn01']),
    },
  },
  {
    given: ownMirror,
    vars: {
      ...all('mirror', undone, {
        kubernetesPackages: 'https://other.test',
        imageRepository: 'other.test',
        imageLayout: 'upstream',
        calicoImages: 'other.test',
      }),
      ...all('mirror', stateless, {
        extends: 'upstream',
        releases: 'https://other.test',
        calicoManifests: 'https://other.test',
        rewrite: { 'https://charts.test': 'https://other.test' },
      }),
      ...all('mirror.packageMirror', packageMirror, {
        rocky: 'https://other.test',
        debian: 'https://other.test',
        debianSecurity: 'https://other.test',
        frozen: true,
      }),
    },
  },
  {
    given: {
      network: { plugin: 'manifest', manifest: { url: 'https://mirror.test/a.yaml', sha256 } },
      firewall: 'rules',
    },
    vars: {
      'network.manifest.file': kept('test/fixtures/network.yaml', 'was removed from the network manifest', {
        with: { 'network.manifest': { url: undefined, sha256: undefined } },
      }),
      'network.manifest.sha256': kept('b'.repeat(64), 'was removed from the network manifest'),
      'network.manifest.ports': undone(['8472/udp']),
      ...all('network.manifest', stateless, { url: 'https://other.test/a.yaml', timeout: 60 }),
    },
  },
  plugin('cilium', 'cilium', '1.18.1', {
    'network.kubeProxy': undone(false),
    'network.cilium.values': undone({ debug: { enabled: true } }),
    'network.cilium.adopt': stateless(true),
  }),
  plugin('flannel', 'flannel', '0.27.1', {
    'network.flannel.backend': fixed('host-gw'),
    'network.flannel.extraArgs': undone(['--v=1']),
  }),
  plugin('kube-router', 'kubeRouter', '2.6.1', { 'network.kubeRouter.extraArgs': undone(['--v=1']) }),
  {
    given: {
      network: {
        plugin: 'chart',
        chart: { chart: 'net', repository: 'https://charts.test', version: '1.0.0', sha256, login },
      },
      firewall: 'rules',
    },
    vars: {
      ...all('network.chart', fixed, { chart: 'other', release: 'other', namespace: 'other' }),
      ...all('network.chart', undone, {
        version: '1.0.1',
        sha256: 'b'.repeat(64),
        values: { debug: true },
        skipCrds: true,
        ports: ['8472/udp'],
      }),
      ...all('network.chart', stateless, {
        repository: 'https://other.test',
        'login.user': 'other',
        'login.password': 'other-password',
        plainHttp: true,
        adopt: true,
        apiVersions: ['example.test/v1'],
        workloads: ['daemonset/agent'],
        timeout: 60,
      }),
    },
  },
];

export const sections: readonly Section[] = [
  hostBatch,
  clusterBatch,
  {
    batch: 'profile',
    vars: {
      'security.profile': undone('cis', {
        with: { 'security.encryption': false, 'security.audit': false },
        // The stricter modes, and the serving certificate that the kubelet no longer uses.
        inert: /^file \S+(?:kubelet|kubernetes|cni)\S* mode |kubelet-server-/,
      }),
    },
  },
  {
    batch: 'refused',
    vars: {
      ...all('cluster', fixed, {
        podSubnet: '10.245.0.0/16',
        serviceSubnet: '10.97.0.0/16',
        dnsDomain: 'other.local',
        'endpoint.port': 7443,
        'endpoint.name': 'api.test',
        apiPort: 6444,
      }),
      'network.plugin': fixed('flannel'),
      'etcd.dataDir': fixed('/srv/etcd'),
      'containerd.root': fixed('/srv/containerd'),
      'calico.encapsulation': fixed('vxlan'),
    },
  },
  ...otherSections,
  { vars: statelessVars },
];
