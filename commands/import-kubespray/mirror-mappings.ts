// Converts Kubespray's download sources and registry mirrors.

import { findImageLayout } from '../../kube/downloads/mirrors.ts';
import { isTruthy, stringify } from '../../lib/ansible/jinja.ts';
import { isPlainMap } from '../../lib/core/objects.ts';
import { trimTrailingSlashes } from '../../lib/core/paths.ts';
import { withoutCredentials } from '../../lib/core/url-credentials.ts';
import { isEmpty, splitList, type VarLookup } from './converters.ts';
import { isUnset, section, usesRuntime, type VarMapping } from './mapping.ts';

type Entry = Readonly<Record<string, unknown>>;

const listMaps = (value: unknown): readonly Entry[] => (Array.isArray(value) ? value.filter(isPlainMap) : []);

/** konverge has one value for all mirrors of a registry. TLS verification is kept unless every mirror skips it. */
const isSetOnAll = (mirrors: readonly Entry[], key: string): boolean =>
  mirrors.length > 0 && mirrors.every((mirror) => isTruthy(mirror[key]));

/** Converts `[{ prefix, server, mirrors: [{ host, skip_verify, override_path }] }]` to a map by registry. */
function toRegistries(value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  return Object.fromEntries(
    listMaps(value).map(({ prefix, server, mirrors: list }) => {
      const mirrors = listMaps(list);
      const registry = {
        mirrors: mirrors.map((mirror) => mirror['host']),
        // https://docker.io serves no images.
        ...(server === undefined || server === 'https://docker.io' ? {} : { server }),
        ...(isSetOnAll(mirrors, 'override_path') ? { overridePath: true } : {}),
        ...(isSetOnAll(mirrors, 'skip_verify') ? { skipVerify: true } : {}),
      };
      return [stringify(prefix), registry];
    }),
  );
}

const mirrorOptions = ['skip_verify', 'override_path'];

/** Lists the fields of mirrors that `toRegistries` leaves out. */
const listDroppedMirrorFields = (value: unknown): readonly string[] =>
  listMaps(value).flatMap(({ prefix, mirrors: list }) => {
    const mirrors = listMaps(list);
    const isDropped = ([key, field]: readonly [string, unknown]): boolean => {
      if (mirrorOptions.includes(key)) return isTruthy(field) && !isSetOnAll(mirrors, key);
      if (key === 'capabilities') return splitList(field).toSorted().join(',') !== 'pull,resolve';
      return key !== 'host' && !isEmpty(field);
    };
    const keys = mirrors.flatMap((mirror) => Object.entries(mirror).filter(isDropped)).map(([key]) => key);
    return [...new Set(keys)].map((key) => `${key} of ${stringify(prefix)}`);
  });

/** Converts the older form `{ NAME: URL or URLs }`. */
const toMirrors =
  (options: { readonly skipVerify?: true } = {}) =>
  (value: unknown): unknown =>
    isPlainMap(value)
      ? Object.fromEntries(Object.entries(value).map(([name, urls]) => [name, { mirrors: [urls].flat(), ...options }]))
      : value;

const registries: readonly VarMapping[] = [
  ...section(
    'containerd',
    [
      ['containerd_registries', 'registries', toMirrors()],
      ['containerd_insecure_registries', 'registries', toMirrors({ skipVerify: true })],
    ],
    { when: usesRuntime('containerd') },
  ),
  {
    from: 'containerd_registries_mirrors',
    to: 'containerd.registries',
    convert: toRegistries,
    when: usesRuntime('containerd'),
    dropped: {
      list: listDroppedMirrorFields,
      alternative:
        'use trustedCAs for ca and containerd.logins for a login; other options apply to all mirrors or none',
    },
    remark: 'keyed by registry',
  },
];

/** Returns the converted settings that the inventory has for a registry. */
const findRegistry = (name: string, lookUp: VarLookup): Entry | undefined =>
  registries
    .map(({ from, convert }) => convert?.(lookUp(from), lookUp))
    .filter(isPlainMap)
    .map((all) => all[name])
    .findLast(isPlainMap);

const toLocation = (value: unknown): string => trimTrailingSlashes(stringify(value));

/** Kubespray renames the images of its add-ons. Here they keep their names, and containerd pulls them from the mirror. */
const registryMirror = (from: string, registry: string): VarMapping => ({
  from,
  to: 'containerd.registries',
  convert(value, lookUp) {
    if (value === registry || findRegistry(registry, lookUp) !== undefined) return undefined;
    const [host = '', ...path] = toLocation(value).split('/');
    // A registry without TLS, or with a private certificate, has an entry of its own.
    const { mirrors, skipVerify } = findRegistry(host, lookUp) ?? {};
    const isPlainHttp = [mirrors].flat().some((url) => withoutCredentials(toLocation(url)) === `http://${host}`);
    const url = `${isPlainHttp ? 'http' : 'https'}://${host}`;
    const mirror =
      path.length === 0 ? { mirrors: [url] } : { mirrors: [`${url}/v2/${path.join('/')}`], overridePath: true };
    return { [registry]: { ...mirror, ...(skipVerify === true && { skipVerify }) } };
  },
  dropped: {
    list: (value, lookUp) =>
      value === registry || findRegistry(registry, lookUp) === undefined ? [] : [stringify(value)],
    alternative: `${registry} already has mirrors in containerd.registries; add this one if they lack an image`,
  },
  remark: `a mirror of ${registry}, for all pods`,
});

/** Maps a var to keys of `mirror`, unless it has Kubespray's default, or the inventory sets `mirror` itself. */
const source = (
  from: string,
  standard: string,
  remark: string,
  toKeys: (location: string, lookUp: VarLookup) => Entry,
): VarMapping => ({
  from,
  to: 'mirror',
  convert: (value, lookUp) =>
    toLocation(value) === standard ? undefined : { extends: 'upstream', ...toKeys(toLocation(value), lookUp) },
  when: isUnset('mirror'),
  remark,
});

/** Kubespray keeps upstream's paths, so an inventory with a flat mirror overrides the path of CoreDNS. */
function toImageRepository(imageRepository: string, lookUp: VarLookup): Entry {
  const isFlat = lookUp('coredns_image_repo') === `${imageRepository}/coredns`;
  return { imageRepository, imageLayout: findImageLayout(imageRepository) ?? (isFlat ? 'flat' : 'upstream') };
}

/** Kubespray's sample inventory expects one folder for each upstream host. */
const toFileSources = (url: string): Entry => ({
  releases: `${url}/github.com`,
  calicoManifests: `${url}/raw.githubusercontent.com/projectcalico/calico`,
  rewrite: Object.fromEntries(
    ['get.helm.sh', 'raw.githubusercontent.com'].map((host) => [`https://${host}`, `${url}/${host}`]),
  ),
});

export const mirrorMappings: readonly VarMapping[] = [
  ...['kube_image_repo', 'kubeadm_image_repo'].map((from) =>
    source(from, 'registry.k8s.io', '`imageRepository` and `imageLayout`', toImageRepository),
  ),
  source('quay_image_repo', 'quay.io', '`calicoImages`', (repository) => ({ calicoImages: `${repository}/calico` })),
  {
    ...source('files_repo', '', '`releases`, `calicoManifests` and `rewrite`', toFileSources),
    dropped: {
      list: () => ['Kubernetes packages, manifests'],
      alternative:
        'set mirror.kubernetesPackages, and check that the server has github.com/ and raw.githubusercontent.com/',
    },
  },
  source('github_url', 'https://github.com', '`releases`', (releases) => ({ releases })),
  source('get_helm_url', 'https://get.helm.sh', '`rewrite`', (url) => ({ rewrite: { 'https://get.helm.sh': url } })),
  registryMirror('docker_image_repo', 'docker.io'),
  registryMirror('quay_image_repo', 'quay.io'),
  registryMirror('gcr_image_repo', 'gcr.io'),
  registryMirror('github_image_repo', 'ghcr.io'),
  ...registries,
];
