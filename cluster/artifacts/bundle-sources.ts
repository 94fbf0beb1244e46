import type { HostView } from '../../lib/index.ts';
import type { BundleSources, DebianArchives } from '../../lib/internal.ts';
import type { ClusterVars } from '../schema/index.ts';
import { defaultBundlePort } from './bundle-host.ts';
import { getBundleUrl, type Mirror, namedMirrors, resolveMirror } from './mirrors.ts';

/** The folders of a bundle, and where a mirror has what is in them, if it has: docs/bundle.md. */
const folders: Readonly<Record<string, (mirror: Mirror) => readonly (string | undefined)[]>> = {
  github: ({ releases }) => releases,
  calico: ({ calicoManifests }) => [calicoManifests],
  kubernetes: ({ kubernetesPackages }) => [kubernetesPackages],
  rocky: ({ packageMirror }) => [packageMirror.rocky],
  debian: ({ packageMirror }) => [packageMirror.debian],
  'debian-security': ({ packageMirror: { debian, debianSecurity } }) => [
    debianSecurity ?? (debian && `${debian}-security`),
  ],
};

const rockyLinux = 'https://dl.rockylinux.org/pub/rocky';

/**
 * Who has what these hosts would take from a bundle: their own mirrors of today, then upstream and its great mirrors. Debian's packages
 * are upstream's where `here`, the machine that makes the bundle, has its own from.
 */
export function bundleSources(
  hosts: readonly Pick<HostView<ClusterVars>, 'address' | 'vars'>[],
  here: DebianArchives,
): BundleSources {
  // As if the first of them served it: so it is known too what such a host needs.
  const served = `http://${hosts[0]?.address}:${defaultBundlePort}`;
  const own = hosts.flatMap(({ vars }) => (getBundleUrl(vars) === undefined ? [resolveMirror(vars)] : []));
  const { upstream, ...others } = namedMirrors;
  const mirrors = [...own, { ...upstream, packageMirror: { rocky: rockyLinux, ...here } }, ...Object.values(others)];
  const keyUrls = unique(hosts.flatMap(({ vars }) => vars.kubernetesKeyUrl ?? []));
  return {
    override: `mirror=${served}`,
    pathOf: (url) => (url.startsWith(`${served}/`) ? url.slice(served.length + 1) : undefined),
    urlsOf(path) {
      if (keyUrls.length > 0 && /^kubernetes\/.*\.key$/.test(path)) return keyUrls;
      const [folder = ''] = path.split('/', 1);
      const bases = mirrors.flatMap((mirror) => folders[folder]?.(mirror) ?? []).flatMap((base) => base ?? []);
      return unique(bases).map((base) => `${base}${path.slice(folder.length)}`);
    },
    namesOf: (ref) => unique(mirrors.map((mirror) => nameAt(ref, mirror))),
  };
}

const unique = (names: readonly string[]): readonly string[] => [...new Set(names)];

/** An image of upstream's registries as a mirror calls it; any other keeps its name. */
function nameAt(ref: string, mirror: Mirror): string {
  const { calicoImages, imageRepository } = namedMirrors.upstream;
  if (ref.startsWith(`${calicoImages}/`)) return `${mirror.calicoImages}${ref.slice(calicoImages.length)}`;
  if (!ref.startsWith(`${imageRepository}/`)) return ref;
  const name = ref.slice(imageRepository.length);
  // Upstream has CoreDNS in a folder, and as kubeadm knows, nobody else does.
  const flat = mirror.imageRepository === imageRepository ? name : name.replace('/coredns/coredns:', '/coredns:');
  return `${mirror.imageRepository}${flat}`;
}
