import { kubernetes, mirror, network } from './layout.ts';
import { byVersion, suppliedVersions } from './programs.ts';
import { checksums, helmChecksums, newestVersions } from './releases.ts';

// Where Calico is a stub, a real flannel takes its place.
const flannelVersion = suppliedVersions('calico').length === 0 ? suppliedVersions('flannel').at(-1) : undefined;
const flannelRewrite = { 'https://raw.githubusercontent.com/flannel-io': `${mirror.url}/flannel-io` };

/** Everything that a project must set to run in the lab, apart from its addresses. Real hosts need none of it. */
export const overrides = {
  // The lab has no internet: downloads, images and the time come from its mirror.
  mirror: {
    kubernetesPackages: `${mirror.url}/kubernetes/core:/stable:`,
    imageRepository: mirror.registry,
    calicoImages: `${mirror.registry}/calico`,
    releases: `${mirror.url}/github`,
    calicoManifests: `${mirror.url}/calico`,
    ...(suppliedVersions('flannel').length > 0 && { rewrite: flannelRewrite }),
  },
  ...(flannelVersion !== undefined && {
    network: { plugin: 'flannel' as const, flannel: { version: flannelVersion, imageRegistry: mirror.registry } },
  }),
  chrony: { servers: [network.mirror], pools: [] },
  // The mirror has Debian's and conda-forge's builds, which have their own versions and checksums.
  versions: { kubernetes: kubernetes.default, ...newestVersions() },
  checksums: checksums(),
  containerd: {
    // The mirror's registry has no TLS.
    registries: { [mirror.registry]: { mirrors: [`http://${mirror.registry}`], server: `http://${mirror.registry}` } },
    // A container may not lower the OOM score of its processes below its own.
    restrictOomScoreAdj: true,
  },
  // A connection takes two file descriptors, and a container may not raise the machine's limit of 20000.
  haproxy: { maxConnections: 2000 },
  kubeadm: {
    // The machine's kernel may ship no configuration file for kubeadm to read.
    ignorePreflightErrors: ['SystemVerification'],
    // A container may not set nf_conntrack_max.
    kubeProxy: { conntrack: { maxPerCore: 0 } },
    // The machine may have cgroup v1, which the kubelet rejects by default from 1.35.
    ...(byVersion(kubernetes.default, '1.35') >= 0 && { kubelet: { failCgroupV1: false } }),
  },
};

type Versions = Readonly<Record<string, string>>;

/** Leaves out the versions of what the quick start does not install, about which konverge would print a note. */
export function forQuickStart<V extends { readonly versions: Versions; readonly network?: object | undefined }>(
  vars: V,
): V {
  const unused = ['etcd', 'buildkit', ...(vars.network === undefined ? [] : ['calico'])];
  return {
    ...vars,
    versions: Object.fromEntries(Object.entries(vars.versions).filter(([name]) => !unused.includes(name))),
  };
}

/** The mirror has conda-forge's builds of Helm (recipes/helm.sh), which are older than the defaults. */
export const helmVersion = byVersion(kubernetes.default, '1.35') >= 0 ? '4.2.0' : '3.19.0';

/** `overrides` for a project that installs charts. These are separate because earlier releases, which hosts.ts serves too, reject them. */
export const overridesWithHelm = {
  ...overrides,
  versions: { ...overrides.versions, helm: helmVersion },
  mirror: {
    ...overrides.mirror,
    rewrite: { ...overrides.mirror.rewrite, 'https://get.helm.sh': `${mirror.url}/helm` },
  },
  checksums: { ...overrides.checksums, ...helmChecksums() },
};
