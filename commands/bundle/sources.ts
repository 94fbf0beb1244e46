import {
  getBundleUrl,
  imageOnMirror,
  type Mirror,
  mirroredUrls,
  namedMirrors,
  resolveMirror,
} from '../../cluster/core/mirrors.ts';
import { mirroredSources } from '../../cluster/core/pins.ts';
import { defaultBundlePort } from '../../cluster/core/topology.ts';
import { buildProxyVars } from '../../cluster/features/proxy.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { keyMinors } from '../../kube/downloads/sources.ts';
import type { HostView } from '../../lib/index.ts';
import { dockerHub, listEndpoints, resolveRegistries, urlAddress } from '../../roles/containerd/internal.ts';
import type { NetworkSettings } from '../lock/http.ts';
import type { Sources as BundleSources } from './context.ts';
import type { DebianArchives } from './local-archives.ts';

/** Maps each top-level directory of a bundle to its base URLs on a mirror. */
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

const isKubernetesKey = (path: string): boolean => /^kubernetes\/.*\.key$/.test(path);

/**
 * Returns the sources from which a bundle for these hosts is downloaded, in order: their configured mirrors, upstream,
 * then the built-in mirrors. `localArchives`, the Debian archives of the controller, count as Debian's upstream.
 */
export function bundleSources(
  hosts: readonly Pick<HostView<ClusterVars>, 'address' | 'vars'>[],
  localArchives: DebianArchives,
): BundleSources {
  // Assume that the first host serves the bundle, so that the packages of a bundle server are included.
  const bundleUrl = `http://${hosts[0]?.address}:${defaultBundlePort}`;
  const configured = hosts.flatMap(({ vars }) => (getBundleUrl(vars) === undefined ? [resolveMirror(vars)] : []));
  const { upstream, ...others } = namedMirrors;
  const mirrors = [
    ...configured,
    { ...upstream, packageMirror: { rocky: rockyLinux, ...localArchives } },
    ...Object.values(others),
  ];
  const allVars = [...new Set(hosts.map(({ vars }) => vars))];
  const keyUrls = unique(hosts.flatMap(({ vars }) => vars.kubernetesKeyUrl ?? []));
  const onMirrors = (path: string): readonly string[] => {
    const [folder = ''] = path.split('/', 1);
    const bases = mirrors.flatMap((mirror) => folders[folder]?.(mirror) ?? []).flatMap((base) => base ?? []);
    return unique(bases).map((base) => `${base}${path.slice(folder.length)}`);
  };
  return {
    override: `mirror=${bundleUrl}`,
    pathOf: (url) => (url.startsWith(`${bundleUrl}/`) ? url.slice(bundleUrl.length + 1) : undefined),
    urlsOf: (path) => (keyUrls.length > 0 && isKubernetesKey(path) ? keyUrls : onMirrors(path)),
    keyFallbacksOf: (path) =>
      keyUrls.length === 0 && isKubernetesKey(path)
        ? keyMinors().flatMap((minor) => onMirrors(path.replace(/\/v[\d.]+\//, `/v${minor}/`)))
        : [],
    namesOf: (ref) =>
      unique([
        ...allVars.flatMap((vars) => getRewrittenImage(ref, vars)),
        ...mirrors.map((mirror) => getMirroredImage(ref, mirror)),
      ]),
    mirrorsOf(source) {
      const all = [...allVars.flatMap((vars) => mirroredSources(vars, source)), source];
      return [...new Map(all.map((entry) => [JSON.stringify(entry), entry])).values()];
    },
    registryOf: (registry) => findRegistryAccess(registry, allVars),
    // The machine that creates a bundle is outside the site, so it does not use the site's proxy.
    network: { trustedCAs: lockNetwork(hosts).trustedCAs },
    kubernetes: allVars[0]?.versions.kubernetes,
    extraImages: unique(allVars.flatMap(({ bundle }) => bundle?.images ?? [])),
    skippedImages: unique(allVars.flatMap(({ bundle }) => bundle?.skipImages ?? [])),
  };
}

/** Returns the name of an image under an `oci://` prefix of `mirror.rewrite`. */
function getRewrittenImage(ref: string, vars: ClusterVars): readonly string[] {
  const [url] = mirroredUrls(vars, `oci://${ref}`);
  return url.startsWith('oci://') && url !== `oci://${ref}` ? [url.slice('oci://'.length)] : [];
}

/** Returns the login and the TLS setting that containerd has for a registry. */
function findRegistryAccess(registry: string, allVars: readonly ClusterVars[]) {
  const endpoint = allVars
    .flatMap(({ containerd }) => resolveRegistries(containerd))
    .flatMap((entry) => listEndpoints(entry))
    .find(({ url }) => urlAddress(url) === (registry === 'docker.io' ? dockerHub : registry));
  return endpoint && { login: endpoint.login, isInsecure: endpoint.skipVerify || endpoint.url.startsWith('http:') };
}

const unique = (names: readonly string[]): readonly string[] => [...new Set(names)];

/** Returns the name of an upstream image on a mirror. Images of other registries keep their name. */
function getMirroredImage(ref: string, mirror: Mirror): string {
  const { calicoImages } = namedMirrors.upstream;
  if (ref.startsWith(`${calicoImages}/`)) return `${mirror.calicoImages}${ref.slice(calicoImages.length)}`;
  return imageOnMirror(mirror, ref);
}

/**
 * Returns the proxy and the CAs with which the controller downloads what these hosts need. The proxy of a site that
 * installs from a bundle does not apply, because the downloads happen elsewhere.
 */
export function lockNetwork(hosts: readonly Pick<HostView<ClusterVars>, 'vars'>[]): NetworkSettings {
  const proxied = hosts.find(({ vars }) => vars.proxy !== undefined && getBundleUrl(vars) === undefined);
  const certificates = new Set(hosts.flatMap(({ vars }) => vars.trustedCAs ?? []));
  return {
    proxy: proxied && buildProxyVars(proxied.vars),
    trustedCAs: certificates.size === 0 ? undefined : [...certificates].join('\n'),
  };
}
