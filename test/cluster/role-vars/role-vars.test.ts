import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { clusterDefaults } from '../../../cluster/features/running-defaults.ts';
import { isSecret } from '../../../lib/core/secret.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { withDecidedVars } from '../../../lib/play/decided-vars.ts';
import { site } from '../../../playbooks/site.ts';
import { loadFixture } from '../../support/inventory.ts';
import { inventories } from '../inventories.ts';

/** The vars of each role that site runs on a host of a new cluster. */
type RoleVars = Record<string, unknown>;

async function collectRoleVars(inventory: string, hostName: string): Promise<RoleVars> {
  const given = await loadFixture(inventories[inventory]);
  const loaded = { ...given, hosts: withDecidedVars(given.hosts, clusterDefaults.assume(given.hosts)) };
  const entries = site
    .build(createCluster(loaded, ['etcd']))
    .flatMap(({ hosts, steps }) =>
      steps.flatMap((step) =>
        hosts
          .filter((host) => host.name === hostName && step.isFor(host))
          .map((host) => [step.role, step.prepare(host, loaded.hosts).vars]),
      ),
    );
  return JSON.parse(JSON.stringify(Object.fromEntries(entries), (_, value) => (isSecret(value) ? '***' : value)));
}

const isMap = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const formatValue = (value: unknown): string => stringify(value, { collectionStyle: 'flow', lineWidth: 0 }).trim();

/** Lists the differences between two values as `PATH: NEW VALUE`. For `ports`, it lists only the changed items. */
function diff(before: unknown, after: unknown, path: readonly string[] = []): string[] {
  if (JSON.stringify(before) === JSON.stringify(after)) return [];
  if (isMap(before) && isMap(after)) {
    return Object.keys({ ...before, ...after }).flatMap((key) => diff(before[key], after[key], [...path, key]));
  }
  const name = path.join('.');
  if (Array.isArray(before) && Array.isArray(after) && name === 'ports') {
    const [old, current] = [before.map(formatValue), after.map(formatValue)];
    const removed = before.filter((port) => !current.includes(formatValue(port))).map(({ what }) => `-${what}`);
    return [
      `ports: ${[...removed, ...current.filter((port) => !old.includes(port)).map((port) => `+${port}`)].join(' ')}`,
    ];
  }
  return [`${name}: ${after === undefined ? 'unset' : formatValue(after)}`];
}

/** Describes how a host's role vars differ from those of mn01 or wn01 in the standard cluster. Equal changes are grouped. */
async function compare(
  inventory: string,
  host: string,
  baseline = host === 'wn01' && inventory !== 'stacked' ? 'wn01' : 'mn01',
): Promise<string> {
  const [before, after] = [await collectRoleVars('stacked', baseline), await collectRoleVars(inventory, host)];
  const rolesByChange = new Map<string, string[]>();
  for (const role of Object.keys({ ...before, ...after })) {
    const changes = role in after ? diff(before[role] ?? {}, after[role]) : ['not run'];
    for (const change of changes) rolesByChange.set(change, [...(rolesByChange.get(change) ?? []), role]);
  }
  const changesByRoles = new Map<string, string>();
  for (const [change, roles] of rolesByChange)
    changesByRoles.set(roles.join(', '), `${changesByRoles.get(roles.join(', ')) ?? ''}\n  ${change}`);
  return [...changesByRoles].map(([roles, changes]) => roles + changes).join('\n');
}

test('the role vars of a control-plane node in the standard cluster', async () => {
  const lines = Object.entries(await collectRoleVars('stacked', 'mn01')).map(([role, vars]) =>
    [
      `${role}:`,
      ...Object.entries(isMap(vars) ? vars : {}).map(([key, value]) => `  ${key}: ${formatValue(value)}`),
    ].join('\n'),
  );
  await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot('standard-cluster.snap');
});

test.each(['mn02', 'mn03'])('%s gets the same vars as mn01', async (host) => {
  expect(await compare('stacked', host)).toBe('');
});

test('a worker gets no control-plane roles or ports', async () => {
  expect(await compare('stacked', 'wn01')).toMatchInlineSnapshot(`
    "preflight
      controlPlane: false
      requirements.etcdDataDir: unset
    preflight, firewalld
      ports: -6443/tcp -10257/tcp -10259/tcp -8443/tcp -8404/tcp -vrrp -2379/tcp -2380/tcp -2381/tcp
    kubeadm-files, kube-images, kubeadm-join
      apiServer.extraArgs.shutdown-delay-duration: unset
      apiServer.extraArgs.encryption-provider-config: unset
      apiServer.extraArgs.encryption-provider-config-automatic-reload: unset
    verify-preflight, calico-preflight, haproxy, keepalived, control-plane-repair, kubeadm-init, kubeadm-objects, kube-proxy-config, coredns, calico, secrets-encryption, node-metadata, control-plane-config, kubeconfig, backup-schedule, certificate-schedule, network-ready, unlisted-addons
      not run
    leftovers
      unwanted: [ { type: package-mirror, name: /etc/apt/sources.list }, { type: package-mirror, name: /etc/apt/sources.list.d/debian.sources }, { type: package-mirror, name: /etc/yum.repos.d/rocky.repo }, { type: package-mirror, name: /etc/yum.repos.d/rocky-extras.repo }, { type: backups, name: /var/lib/konverge/backups } ]
    kubelet-config
      step: node"
  `);
  expect(await compare('stacked', 'wn02', 'wn01')).toBe('');
});

test('an external etcd adds the etcd client and moves the etcd ports off the control-plane nodes', async () => {
  expect(await compare('external etcd', 'mn01')).toMatchInlineSnapshot(`
    "preflight, firewalld
      ports: -2379/tcp -2380/tcp -2381/tcp
    preflight
      requirements.etcdDataDir: unset
      requirements.stackedEtcd: false
    kubeadm-files, kube-images, control-plane-repair, kubeadm-init, kubeadm-objects, kubeadm-join, control-plane-config
      etcd.dataDir: /data/etcd
      etcd.external: { endpoints: [ https://192.168.10.51:2379 ], caFile: /etc/kubernetes/etcd-client/ca.crt, certFile: /etc/kubernetes/etcd-client/client.crt, keyFile: /etc/kubernetes/etcd-client/client.key }
    secrets-encryption, backup-schedule, certificate-schedule, verify
      externalEtcd: { endpoints: [ https://192.168.10.51:2379 ], caFile: /etc/kubernetes/etcd-client/ca.crt, certFile: /etc/kubernetes/etcd-client/client.crt, keyFile: /etc/kubernetes/etcd-client/client.key }
    backup-schedule
      reserves: [ { path: /var/lib/kubelet, free: 10% }, { path: /var/lib/containerd, free: 15% } ]
    certificate-schedule
      managedEtcd: { group: etcd, certificateDays: 365 }
    etcd-client
      keepInstalled: true
      source: { amd64: { urls: [ https://github.com/etcd-io/etcd/releases/download/v3.5.37/etcd-v3.5.37-linux-amd64.tar.gz ], sha256: 0efac60d0d5546b1745a52856fd7d3317b1485a2b5f4abbed0f45a2d39cd8974 }, arm64: { urls: [ https://github.com/etcd-io/etcd/releases/download/v3.5.37/etcd-v3.5.37-linux-arm64.tar.gz ], sha256: 36cb9db788a32623dcdd2695d2f69eed46ea308907e00d37fe057710bf841aa0 } }
      etcdGroup: etcd
      caFile: /etc/kubernetes/etcd-client/ca.crt
      certFile: /etc/kubernetes/etcd-client/client.crt
      keyFile: /etc/kubernetes/etcd-client/client.key
      certificateDays: 365
      renewBelow: 90"
  `);
  expect(await compare('external etcd', 'wn01')).toMatchInlineSnapshot(`
    "preflight
      requirements.stackedEtcd: false
    kubeadm-files, kube-images, kubeadm-join
      etcd.dataDir: /data/etcd
      etcd.external: { endpoints: [ https://192.168.10.51:2379 ], caFile: /etc/kubernetes/etcd-client/ca.crt, certFile: /etc/kubernetes/etcd-client/client.crt, keyFile: /etc/kubernetes/etcd-client/client.key }
    verify
      externalEtcd: { endpoints: [ https://192.168.10.51:2379 ], caFile: /etc/kubernetes/etcd-client/ca.crt, certFile: /etc/kubernetes/etcd-client/client.crt, keyFile: /etc/kubernetes/etcd-client/client.key }"
  `);
});

test('a dedicated etcd host runs etcd and no Kubernetes role', async () => {
  expect(await compare('external etcd', 'e1')).toMatchInlineSnapshot(`
    "preflight
      controlPlane: false
      node: false
      repository: unset
      requirements.modules: []
      requirements.sysctls: unset
      requirements.etcdDataDir: /data/etcd
      requirements.stackedEtcd: false
      requirements.eviction: unset
    preflight, firewalld
      ports: -10250/tcp -10248/tcp -10249/tcp -10256/tcp -9099/tcp -4789/udp -5473/tcp -9098/tcp -30000-32767/tcp -30000-32767/udp -6443/tcp -10257/tcp -10259/tcp -8443/tcp -8404/tcp -vrrp
    kubeadm-files, verify-preflight, calico-preflight, release-notes, runc, containerd, crictl, nerdctl, buildkit, haproxy, keepalived, kube-packages, cni-plugins, kube-images, kubelet-config, control-plane-repair, static-pods, kubeadm-init, kubeadm-objects, kube-proxy-config, coredns, calico, secrets-encryption, kubeadm-join, node-metadata, control-plane-config, kubeconfig, backup-schedule, network-ready, verify, unlisted-addons
      not run
    leftovers
      wanted: []
      unwanted: [ { type: package-mirror, name: /etc/apt/sources.list }, { type: package-mirror, name: /etc/apt/sources.list.d/debian.sources }, { type: package-mirror, name: /etc/yum.repos.d/rocky.repo }, { type: package-mirror, name: /etc/yum.repos.d/rocky-extras.repo }, { type: backups, name: /var/lib/konverge/backups } ]
    sysctl
      modules: []
      settings.net.bridge.bridge-nf-call-iptables: unset
      keepForeignRoutes: unset
    certificate-schedule
      externalEtcd: { endpoints: [ https://192.168.10.51:2379 ], caFile: /etc/kubernetes/etcd-client/ca.crt, certFile: /etc/kubernetes/etcd-client/client.crt, keyFile: /etc/kubernetes/etcd-client/client.key }
      managedEtcd: { group: etcd, certificateDays: 365 }
    etcd
      keepInstalled: true
      dataDir: /data/etcd
      heartbeatInterval: 100
      electionTimeout: 1000
      quota: 2048
      snapshotCount: 10000
      extraArgs: {}
      certificateDays: 365
      assumeNoCluster: []
      version: 3.5.37
      source: { amd64: { urls: [ https://github.com/etcd-io/etcd/releases/download/v3.5.37/etcd-v3.5.37-linux-amd64.tar.gz ], sha256: 0efac60d0d5546b1745a52856fd7d3317b1485a2b5f4abbed0f45a2d39cd8974 }, arm64: { urls: [ https://github.com/etcd-io/etcd/releases/download/v3.5.37/etcd-v3.5.37-linux-arm64.tar.gz ], sha256: 36cb9db788a32623dcdd2695d2f69eed46ea308907e00d37fe057710bf841aa0 } }
      etcdGroup: etcd
      token: kubernetes
      renewBelow: 90"
  `);
});

test('a single control-plane node is the only backend, and a manifest file replaces Calico', async () => {
  expect(await compare('one control plane', 'mn01')).toMatchInlineSnapshot(`
    "preflight, firewalld
      ports: -9099/tcp -4789/udp -5473/tcp -9098/tcp +{ what: 8472/udp, askedBy: hosts }
    preflight
      requirements.calico: unset
      requirements.tunnelModule: unset
    calico-preflight, calico
      not run
    release-notes
      notes: [ { message: "versions.containerd pins 1.6.33, which is older than the default, 1.7.36", fix: "remove it, and run \`npx konverge upgrade\`" }, { message: "versions.runc pins 1.1.12, which is older than the default, 1.4.5", fix: "remove it, and run \`npx konverge upgrade\`" }, { message: "versions.cniPlugins pins 1.4.0, which is older than the default, 1.5.1", fix: "remove it, and run \`npx konverge upgrade\`" } ]
    haproxy
      backends: [ { name: mn01, address: 192.168.10.11, port: 6443 } ]
    keepalived
      members: [ { name: mn01, address: 192.168.10.11, priority: 100 } ]
    node-metadata
      nodes: [ { name: mn01 }, { name: wn01 } ]
      runOn: [ mn01, wn01 ]
    network-ready
      workloads: []
      timeout: 60
    plugin-preflight
      plugin: manifest
      manifest: {
      text: "apiVersion: v1

        kind: Namespace

        metadata: { name: flannel }\\n"
    }
    plugin-preflight, network-manifest
      controlPlaneGroup: controlPlane
      apiPort: 6443
    network-manifest
      text: "apiVersion: v1

    kind: Namespace

    metadata: { name: flannel }\\n""
  `);
  expect(await compare('one control plane', 'wn01')).toMatchInlineSnapshot(`
    "preflight, firewalld
      ports: -9099/tcp -4789/udp -5473/tcp -9098/tcp +{ what: 8472/udp, askedBy: hosts }
    preflight
      requirements.calico: unset
      requirements.tunnelModule: unset
    release-notes
      notes: [ { message: "versions.containerd pins 1.6.33, which is older than the default, 1.7.36", fix: "remove it, and run \`npx konverge upgrade\`" }, { message: "versions.runc pins 1.1.12, which is older than the default, 1.4.5", fix: "remove it, and run \`npx konverge upgrade\`" }, { message: "versions.cniPlugins pins 1.4.0, which is older than the default, 1.5.1", fix: "remove it, and run \`npx konverge upgrade\`" } ]
    node-metadata
      nodes: [ { name: mn01 }, { name: wn01 } ]
      hasWorkers: true
      applyDefaultTaint: false
      runOn: [ mn01, wn01 ]
      controlPlaneGroup: controlPlane
      apiPort: 6443"
  `);
});

test('an endpoint name and custom mirrors reach every role that uses them', async () => {
  expect(await compare('endpoint name and custom mirrors', 'mn01')).toMatchInlineSnapshot(`
    "preflight, firewalld
      ports: -9099/tcp -4789/udp -5473/tcp -9098/tcp
    preflight
      endpoint: k8s-api.test:8443
      repository.deb.uri: http://m.test/k8s/v1.29/deb/
      repository.deb.key.url: http://m.test/k8s/v1.29/deb/Release.key
      repository.deb.key.fallbackUrl: http://m.test/k8s/v1.37/deb/Release.key
      repository.deb.key.extraFallbackUrls: [ http://m.test/k8s/v1.38/deb/Release.key, http://m.test/k8s/v1.39/deb/Release.key, http://m.test/k8s/v1.40/deb/Release.key, http://m.test/k8s/v1.41/deb/Release.key, http://m.test/k8s/v1.42/deb/Release.key, http://m.test/k8s/v1.43/deb/Release.key ]
      repository.deb.trustsMirror: true
      repository.rpm.baseurl: http://m.test/k8s/v1.29/rpm/
      repository.rpm.key.url: http://m.test/k8s/v1.29/rpm/repodata/repomd.xml.key
      repository.rpm.key.fallbackUrl: http://m.test/k8s/v1.37/rpm/repodata/repomd.xml.key
      repository.rpm.key.extraFallbackUrls: [ http://m.test/k8s/v1.38/rpm/repodata/repomd.xml.key, http://m.test/k8s/v1.39/rpm/repodata/repomd.xml.key, http://m.test/k8s/v1.40/rpm/repodata/repomd.xml.key, http://m.test/k8s/v1.41/rpm/repodata/repomd.xml.key, http://m.test/k8s/v1.42/rpm/repodata/repomd.xml.key, http://m.test/k8s/v1.43/rpm/repodata/repomd.xml.key ]
      repository.rpm.trustsMirror: true
      requirements.calico: unset
      requirements.tunnelModule: unset
    kubeadm-files, kube-images, control-plane-repair, static-pods, kubeadm-init, kubeadm-objects, kubeadm-join, control-plane-config, verify
      endpoint: k8s-api.test
    kubeadm-files, kube-images, control-plane-repair, kubeadm-init, kubeadm-objects, kubeadm-join, control-plane-config
      imageRepository: m.test:5000/k8s
      taints: []
    calico-preflight, calico
      not run
    release-notes
      notes: [ { message: "versions.containerd pins 1.6.33, which is older than the default, 1.7.36", fix: "remove it, and run \`npx konverge upgrade\`" }, { message: "versions.runc pins 1.1.12, which is older than the default, 1.4.5", fix: "remove it, and run \`npx konverge upgrade\`" }, { message: "versions.cniPlugins pins 1.4.0, which is older than the default, 1.5.1", fix: "remove it, and run \`npx konverge upgrade\`" } ]
    leftovers
      unwanted: []
    hostname
      endpoint: { name: k8s-api.test, vip: 192.168.10.240 }
      keepEndpoint: k8s-api.test
    package-repos
      rocky: http://m.test/rocky
      debian: http://m.test/debian
      debianSecurity: http://m.test/security
    runc
      source.amd64.urls: [ http://m.test/github/opencontainers/runc/releases/download/v1.1.12/runc.amd64 ]
      source.arm64.urls: [ http://m.test/github/opencontainers/runc/releases/download/v1.1.12/runc.arm64 ]
    containerd
      source.amd64.urls: [ http://m.test/github/containerd/containerd/releases/download/v1.6.33/containerd-1.6.33-linux-amd64.tar.gz ]
      source.arm64.urls: [ http://m.test/github/containerd/containerd/releases/download/v1.6.33/containerd-1.6.33-linux-arm64.tar.gz ]
      sandboxImage: m.test:5000/k8s/pause:3.9
    crictl
      source.amd64.urls: [ http://m.test/github/kubernetes-sigs/cri-tools/releases/download/v1.29.0/crictl-v1.29.0-linux-amd64.tar.gz ]
      source.arm64.urls: [ http://m.test/github/kubernetes-sigs/cri-tools/releases/download/v1.29.0/crictl-v1.29.0-linux-arm64.tar.gz ]
    nerdctl
      source.amd64.urls: [ http://m.test/github/containerd/nerdctl/releases/download/v1.7.7/nerdctl-1.7.7-linux-amd64.tar.gz ]
      source.arm64.urls: [ http://m.test/github/containerd/nerdctl/releases/download/v1.7.7/nerdctl-1.7.7-linux-arm64.tar.gz ]
    kube-packages
      deb.uri: http://m.test/k8s/v1.29/deb/
      deb.key.url: http://m.test/k8s/v1.29/deb/Release.key
      deb.key.fallbackUrl: http://m.test/k8s/v1.37/deb/Release.key
      deb.key.extraFallbackUrls: [ http://m.test/k8s/v1.38/deb/Release.key, http://m.test/k8s/v1.39/deb/Release.key, http://m.test/k8s/v1.40/deb/Release.key, http://m.test/k8s/v1.41/deb/Release.key, http://m.test/k8s/v1.42/deb/Release.key, http://m.test/k8s/v1.43/deb/Release.key ]
      deb.trustsMirror: true
      rpm.baseurl: http://m.test/k8s/v1.29/rpm/
      rpm.key.url: http://m.test/k8s/v1.29/rpm/repodata/repomd.xml.key
      rpm.key.fallbackUrl: http://m.test/k8s/v1.37/rpm/repodata/repomd.xml.key
      rpm.key.extraFallbackUrls: [ http://m.test/k8s/v1.38/rpm/repodata/repomd.xml.key, http://m.test/k8s/v1.39/rpm/repodata/repomd.xml.key, http://m.test/k8s/v1.40/rpm/repodata/repomd.xml.key, http://m.test/k8s/v1.41/rpm/repodata/repomd.xml.key, http://m.test/k8s/v1.42/rpm/repodata/repomd.xml.key, http://m.test/k8s/v1.43/rpm/repodata/repomd.xml.key ]
      rpm.trustsMirror: true
    cni-plugins
      source.amd64.urls: [ http://m.test/github/containernetworking/plugins/releases/download/v1.4.0/cni-plugins-linux-amd64-v1.4.0.tgz ]
      source.arm64.urls: [ http://m.test/github/containernetworking/plugins/releases/download/v1.4.0/cni-plugins-linux-arm64-v1.4.0.tgz ]
    kubelet-config
      cluster.imageRepository: m.test:5000/k8s
    node-metadata
      nodes: [ { name: mn01, taintControlPlane: false }, { name: mn02, taintControlPlane: false }, { name: mn03, taintControlPlane: false }, { name: wn01 }, { name: wn02 } ]
    network-ready
      workloads: []
    plugin-preflight
      plugin: manifest
      manifest: { url: http://m.test/cilium.yaml }
    plugin-preflight, endpoint-change, network-manifest
      controlPlaneGroup: controlPlane
    plugin-preflight, network-manifest
      apiPort: 6443
    endpoint-change
      step: switch
      mode: virtual-ip
      name: k8s-api.test
      port: 8443
      address: 192.168.10.240
    network-manifest
      source: { urls: [ http://m.test/cilium.yaml ], sha256: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa }"
  `);
});

test('network.plugin: none removes the network roles and ports', async () => {
  expect(await compare('no Calico', 'mn01')).toMatchInlineSnapshot(`
    "preflight, firewalld
      ports: -9099/tcp -4789/udp -5473/tcp -9098/tcp
    preflight
      requirements.calico: unset
      requirements.tunnelModule: unset
      requirements.undecided: [ selinux ]
      requirements.publicPorts: []
    calico-preflight, calico, network-ready
      not run
    release-notes
      notes: [ { message: "versions.containerd pins 1.6.33, which is older than the default, 1.7.36", fix: "remove it, and run \`npx konverge upgrade\`" }, { message: "versions.runc pins 1.1.12, which is older than the default, 1.4.5", fix: "remove it, and run \`npx konverge upgrade\`" }, { message: "versions.cniPlugins pins 1.4.0, which is older than the default, 1.5.1", fix: "remove it, and run \`npx konverge upgrade\`" } ]
    firewalld
      mode: rules
    verify
      network: false"
  `);
  expect(await compare('no Calico', 'wn01')).toMatchInlineSnapshot(`
    "preflight, firewalld
      ports: -9099/tcp -4789/udp -5473/tcp -9098/tcp
    preflight
      requirements.calico: unset
      requirements.tunnelModule: unset
      requirements.undecided: [ selinux ]
      requirements.publicPorts: []
    release-notes
      notes: [ { message: "versions.containerd pins 1.6.33, which is older than the default, 1.7.36", fix: "remove it, and run \`npx konverge upgrade\`" }, { message: "versions.runc pins 1.1.12, which is older than the default, 1.4.5", fix: "remove it, and run \`npx konverge upgrade\`" }, { message: "versions.cniPlugins pins 1.4.0, which is older than the default, 1.5.1", fix: "remove it, and run \`npx konverge upgrade\`" } ]
    firewalld
      mode: rules
    verify
      network: false"
  `);
});
