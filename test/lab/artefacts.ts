import type { Artefact, Suite } from './artefact.ts';
import type { SystemName, VmExtra } from './layout.ts';
import { programs, suppliedVersions } from './programs.ts';

/** Every build artefact of the lab, with its recipe and inputs. */

export const rootfs: Artefact = {
  name: 'rootfs',
  recipe: 'rootfs.sh',
  reads: ['rootfs-customize.sh', 'host-image.sh'],
};

export const signingKey: Artefact = { name: 'signing-key', recipe: 'signing-key.sh' };

/** The input with those files of KONVERGE_LAB_PROGRAMS whose paths match. A change of another file rebuilds nothing. */
function supplied(name: string, paths: RegExp): Readonly<Record<string, Artefact>> {
  const files = programs?.files.filter((file) => paths.test(file)) ?? [];
  if (programs === undefined || files.length === 0) return {};
  return { PROGRAMS: { name: `programs-${name}`, recipe: 'programs.sh', supplied: { ...programs, files } } };
}

const condaKubernetes: Artefact = { name: 'kubernetes', recipe: 'kubernetes.sh' };

/** Contains `VERSION/BINARY`, such as `1.34.3/kubeadm`. */
export const kubernetes: Artefact =
  suppliedVersions('kubernetes').length === 0
    ? condaKubernetes
    : {
        name: 'kubernetes-with',
        recipe: 'kubernetes-with.sh',
        inputs: { KUBERNETES: condaKubernetes, ...supplied('kubernetes', /^kubernetes\//) },
      };

export const parts: Artefact = { name: 'parts', recipe: 'parts.sh' };

const stubs: Artefact = {
  name: 'stubs',
  recipe: 'stubs.sh',
  reads: [
    'main.go',
    'tools.go',
    'entrypoints.go',
    'calico.go',
    'calico_host.go',
    'addresses.go',
    'routes.go',
    'nodes.go',
    'pause.c',
    'crictl.sh',
  ].map((file) => `stubs/${file}`),
};

const el9Programs: Artefact = { name: 'el9-programs', recipe: 'el9-programs.sh' };

const el9: Artefact = {
  name: 'el9',
  recipe: 'el9.sh',
  reads: ['rpm.sh', 'host-image.sh', 'el9/names', 'el9/paths', 'el9/customize.sh', 'el9/older-programs.sh'],
  inputs: { SIGNING: signingKey, PROGRAMS: el9Programs },
};

/** Debian 13 uses the recipes of Debian 12. */
const rootfs13: Artefact = { ...rootfs, name: 'rootfs13', suite: 'trixie' };

const debianPackages: Artefact = {
  name: 'debian-packages',
  recipe: 'debian-packages.sh',
  reads: ['sign-release.sh'],
  inputs: { SIGNING: signingKey },
};

const debianPackages13: Artefact = { ...debianPackages, name: 'debian-packages13', suite: 'trixie' };

const debian13: Artefact = { name: 'debian13', recipe: 'debian-tree.sh', inputs: { DEBIAN: debianPackages13 } };

const rootfsRecipes = [rootfs.recipe, ...(rootfs.reads ?? [])];

const rootfs11: Artefact = { name: 'rootfs11', recipe: 'debian11-rootfs.sh', reads: rootfsRecipes, suite: 'bullseye' };

const rootfsNewest: Artefact = {
  name: 'rootfs-newest',
  recipe: 'newest-rootfs.sh',
  reads: [...rootfsRecipes, 'newest-customize.sh'],
  suite: 'forky',
};

/** A suite's repository for the mirror, which also has the programs that the tests of the resources need. */
function treeWithTools(suite: Suite): Artefact {
  const packages: Artefact = {
    ...debianPackages,
    name: `packages-${suite}`,
    recipe: 'packages-with-tools.sh',
    reads: [debianPackages.recipe, ...(debianPackages.reads ?? [])],
    suite,
  };
  return { name: suite, recipe: 'debian-tree.sh', inputs: { DEBIAN: packages } };
}

const kubernetesPackages: Artefact = {
  name: 'kubernetes-packages',
  recipe: 'kubernetes-packages.sh',
  reads: [
    'sign-release.sh',
    'supplied.sh',
    'packages/kubelet.service',
    'packages/10-kubeadm.conf',
    'packages/kubelet.postinst',
  ],
  inputs: {
    KUBERNETES: kubernetes,
    PARTS: parts,
    STUBS: stubs,
    SIGNING: signingKey,
    ...supplied('packages', /^crictl\//),
  },
};

const kubernetesRpms: Artefact = {
  name: 'kubernetes-rpms',
  recipe: 'kubernetes-rpms.sh',
  reads: ['rpm.sh'],
  inputs: { PACKAGES: kubernetesPackages, SIGNING: signingKey },
};

const archives: Artefact = {
  name: 'archives',
  recipe: 'archives.sh',
  reads: ['calico-typha.yaml', 'supplied.sh'],
  inputs: {
    PARTS: parts,
    STUBS: stubs,
    ...supplied('archives', /^(etcd|crictl|containerd|runc|nerdctl|buildkit)\/|\.ya?ml$/),
  },
};

const olderEtcd: Artefact = { name: 'older-etcd', recipe: 'older-etcd.sh' };

/** Contains `VERSION/helm`. */
export const helm: Artefact = { name: 'helm', recipe: 'helm.sh' };

const helmArchives: Artefact = { name: 'helm-archives', recipe: 'helm-archives.sh', inputs: { HELM: helm } };

export const coredns: Artefact = { name: 'coredns', recipe: 'coredns.sh' };

const imageBase: Artefact = { name: 'image-base', recipe: 'image-base.sh' };

const imageTools = ['layers.sh', 'registry-storage.ts', 'supplied.sh'];

const clusterImages: Artefact = {
  name: 'images',
  recipe: 'images.sh',
  reads: [...imageTools, 'etcdctl-3.6.sh', 'stubs/install-conf.sh'],
  inputs: {
    KUBERNETES: kubernetes,
    PARTS: parts,
    STUBS: stubs,
    BASE: imageBase,
    COREDNS: coredns,
    ...supplied('images', /^(etcd|coredns|flannel|metrics-server|dns-autoscaler)\//),
  },
};

export const calicoImages: Artefact = {
  name: 'calico-images',
  recipe: 'calico-images.sh',
  reads: imageTools,
  inputs: { PARTS: parts, BASE: imageBase, ...supplied('calico', /^calico\//) },
};

/** The storage directory of the mirror's registry. */
export const images: Artefact =
  suppliedVersions('calico').length === 0
    ? clusterImages
    : { name: 'images-with', recipe: 'images-with.sh', inputs: { IMAGES: clusterImages, CALICO: calicoImages } };

export const mirrorRootfs: Artefact = {
  name: 'mirror-rootfs',
  recipe: 'mirror-rootfs.sh',
  reads: ['mirror/nginx.conf', 'mirror/registry.yml', 'mirror/chrony.conf', 'mirror/serve.sh'],
};

export const mirrorTree: Artefact = {
  name: 'mirror-tree',
  recipe: 'mirror-tree.sh',
  inputs: {
    DEBIAN: debianPackages,
    PACKAGES: kubernetesPackages,
    ARCHIVES: archives,
    OLDER_ETCD: olderEtcd,
    HELM: helmArchives,
  },
};

/** An operating system: its root file system, and the artefacts whose `www/` the mirror serves for it. */
export interface System {
  readonly rootfs: Artefact;
  readonly served: readonly Artefact[];
}

export const systems: Readonly<Record<SystemName, System>> = {
  debian11: { rootfs: rootfs11, served: [treeWithTools('bullseye')] },
  debian12: { rootfs, served: [] },
  debian13: { rootfs: rootfs13, served: [debian13] },
  el9: { rootfs: el9, served: [el9, kubernetesRpms] },
  newest: { rootfs: rootfsNewest, served: [treeWithTools('forky')] },
};

/** The VM image: `rootfs.tar`, `vmlinuz` and `initrd.img`. */
export const vm: Artefact = { name: 'vm', recipe: 'vm.sh', inputs: { ROOTFS: rootfs } };

/** VM images with additional packages. */
export const vmWith: Readonly<Record<VmExtra, Artefact>> = {
  selinux: { name: 'vm-selinux', recipe: 'vm-selinux.sh', reads: ['vm-with.sh'], inputs: { VM: vm } },
  neighbours: { name: 'vm-neighbours', recipe: 'vm-neighbours.sh', reads: ['vm-with.sh'], inputs: { VM: vm } },
};

/** Derives the arm64 variant of an artefact. */
const forArm64 = (artefact: Artefact, inputs: Artefact['inputs'] = {}): Artefact => ({
  ...artefact,
  name: `${artefact.name}-arm64`,
  arch: 'arm64',
  inputs,
});

export const vmArm64 = forArm64(vm, { ROOTFS: forArm64(rootfs) });

const stubsArm64: Artefact = {
  ...forArm64(stubs),
  recipe: 'stubs-arm64.sh',
  reads: ['stubs.sh', ...(stubs.reads ?? [])],
};

/** The mirror's content for arm64. The Kubernetes packages are still amd64. */
export const mirrorTreeArm64 = forArm64(mirrorTree, {
  DEBIAN: forArm64(debianPackages, { SIGNING: signingKey }),
  PACKAGES: kubernetesPackages,
  ARCHIVES: forArm64(archives, { PARTS: forArm64(parts), STUBS: stubsArm64 }),
});

/** The artefacts that every lab needs. Their inputs are built with them. */
export const requiredArtefacts: readonly Artefact[] = [rootfs, signingKey, mirrorRootfs, mirrorTree, images];

/** The artefacts that `prune` keeps, together with their inputs. */
export const allArtefacts: readonly Artefact[] = [
  ...requiredArtefacts,
  vm,
  ...Object.values(vmWith),
  vmArm64,
  mirrorTreeArm64,
  ...Object.values(systems).flatMap((system) => [system.rootfs, ...system.served]),
];
