import { hash, X509Certificate } from 'node:crypto';
import { stringify } from 'yaml';
import { type Script, sh } from '../../lib/index.ts';
import { isAtLeast, isDualStack, memoize } from '../../lib/internal.ts';
import { criSocket } from '../paths.ts';
import { listFileVolumes, type MountingComponent } from './component-files.ts';
import { withNodeMask } from './node-masks.ts';
import { patchesDir, patchesField } from './patches.ts';
import { splitFlagValues } from './repeated-flags.ts';
import { type ClusterSettings, formatEndpoint, stackedEtcdDataDir } from './settings.ts';

/** A host as it appears in kubeadm's configuration. */
export interface Machine {
  readonly name: string;
  readonly address: string;
  /** Used only in a dual-stack cluster. */
  readonly ipv6Address?: string;
  /** Scales kubeadm's timeouts; see `HostEntry`. Default: 1. */
  readonly timeoutMultiplier?: number;
}

/** The input for an InitConfiguration and a ClusterConfiguration. */
interface InitInput {
  readonly settings: ClusterSettings;
  readonly machine: Machine;
  /** Every control-plane node in the inventory, whether or not it has joined. */
  readonly controlPlanes: readonly Machine[];
  /** 32 bytes in hex. Only for `upload-certs`. */
  readonly certificateKey?: string;
  /** The bootstrap token that `kubeadm init` creates. Only for `init`. */
  readonly token?: string;
  /** Further names for the peer certificate of stacked etcd. */
  readonly etcdPeerSANs?: readonly string[];
}

/** The input for a JoinConfiguration. */
interface JoinInput {
  readonly settings: ClusterSettings;
  readonly machine: Machine;
  readonly token: string;
  /** See `caCertHash`. */
  readonly caCertHash: string;
  /** A kubeconfig from `buildDiscoveryKubeconfig`, for a cluster that refuses anonymous discovery. */
  readonly discoveryFile?: string | undefined;
  /** Set when joining as a control-plane node. */
  readonly certificateKey?: string;
}

/** One YAML document. Undefined fields are omitted from the file. */
type KubeadmDocument = Readonly<Record<string, unknown>>;

type HostInput = Pick<InitInput, 'settings' | 'machine'>;

/**
 * Kubernetes 1.31 and later use v1beta4, in which flags are lists and all timeouts are in `timeouts`. In v1beta3, flags
 * are maps and each timeout is a field of the section it applies to.
 */
export const usesV1beta4 = ({ version }: Pick<ClusterSettings, 'version'>): boolean => isAtLeast(version, '1.31');

export const apiVersion = (settings: Pick<ClusterSettings, 'version'>): string =>
  `kubeadm.k8s.io/${usesV1beta4(settings) ? 'v1beta4' : 'v1beta3'}`;

function formatFlags(settings: ClusterSettings, flags: Readonly<Record<string, string>>): unknown {
  const list = Object.entries(flags).flatMap(([name, text]) => splitFlagValues(text).map((value) => ({ name, value })));
  if (list.length === 0) return undefined;
  return usesV1beta4(settings) ? list : flags;
}

const omitIfEmpty = <T>(list: readonly T[]): readonly T[] | undefined => (list.length === 0 ? undefined : list);

/** Returns the timeout of one kubeadm run on this host, in seconds. */
const hostTimeout = ({ machine, settings }: HostInput): number => settings.timeout * (machine.timeoutMultiplier ?? 1);

const v1beta3Timeout = (input: HostInput): string | undefined =>
  usesV1beta4(input.settings) ? undefined : `${hostTimeout(input)}s`;

function v1beta4Timeouts(input: HostInput): KubeadmDocument | undefined {
  if (!usesV1beta4(input.settings)) return undefined;
  const duration = `${hostTimeout(input)}s`;
  return {
    controlPlaneComponentHealthCheck: duration,
    kubeletHealthCheck: duration,
    tlsBootstrap: duration,
    discovery: duration,
    // A fifth is roughly the ratio of kubeadm's defaults.
    kubernetesAPICall: `${Math.ceil(hostTimeout(input) / 5)}s`,
  };
}

/** Returns the InternalIPs of a Node, in the order of the cluster's IP families. */
export const listNodeAddresses = (
  { address, ipv6Address }: Machine,
  { podSubnet }: Pick<ClusterSettings, 'podSubnet'>,
): readonly string[] => (ipv6Address !== undefined && isDualStack(podSubnet) ? [address, ipv6Address] : [address]);

function nodeRegistration({ settings, machine }: HostInput): KubeadmDocument {
  return {
    name: machine.name,
    criSocket,
    // Without node-ip, the kubelet uses the default route's interface, which may hold the VIP.
    kubeletExtraArgs: formatFlags(settings, {
      'node-ip': listNodeAddresses(machine, settings).join(','),
      ...settings.kubeletExtraArgs,
    }),
    // An absent or null list selects kubeadm's default taints; an empty list means no taints.
    taints: settings.taints,
    ignorePreflightErrors: omitIfEmpty(settings.ignorePreflightErrors),
  };
}

function localAPIEndpoint({ settings, machine }: HostInput): KubeadmDocument {
  return { advertiseAddress: machine.address, bindPort: settings.apiPort };
}

function initConfiguration(input: InitInput): KubeadmDocument {
  const { settings, token, certificateKey } = input;
  return {
    apiVersion: apiVersion(settings),
    kind: 'InitConfiguration',
    bootstrapTokens: token === undefined ? undefined : [{ token, ttl: '15m0s', description: 'konverge: init' }],
    localAPIEndpoint: localAPIEndpoint(input),
    nodeRegistration: nodeRegistration(input),
    certificateKey,
    // Single phases run without the directory: see `withPodPatches`.
    patches: token === undefined ? undefined : patchesField(settings),
    timeouts: v1beta4Timeouts(input),
  };
}

function clusterConfiguration(input: InitInput): KubeadmDocument {
  const { settings } = input;
  const { podSubnet, serviceSubnet, dnsDomain, dns } = settings;
  const componentFields = (name: MountingComponent, extraArgs = settings[name].extraArgs): KubeadmDocument => ({
    extraArgs: formatFlags(settings, extraArgs),
    extraVolumes: omitIfEmpty([...settings[name].extraVolumes, ...listFileVolumes(name, settings.files)]),
  });
  const apiServer = { ...componentFields('apiServer'), certSANs: certificateNames(input) };

  return {
    apiVersion: apiVersion(settings),
    kind: 'ClusterConfiguration',
    clusterName: settings.clusterName,
    kubernetesVersion: `v${settings.version}`,
    controlPlaneEndpoint: formatEndpoint(settings),
    imageRepository: settings.imageRepository,
    networking: { podSubnet, serviceSubnet, dnsDomain },
    ...(usesV1beta4(settings) && { apiServer }),
    controllerManager: componentFields(
      'controllerManager',
      withNodeMask(podSubnet, settings.controllerManager.extraArgs),
    ),
    scheduler: componentFields('scheduler'),
    etcd: etcdFields(input),
    dns: { imageRepository: dns.imageRepository, imageTag: dns.imageTag },
    ...(usesV1beta4(settings) && {
      proxy: settings.skipKubeProxy === true ? { disabled: true } : undefined,
      certificateValidityPeriod: formatDays(settings.certificateValidityDays),
      caCertificateValidityPeriod: formatDays(settings.caValidityDays),
    }),
    ...(!usesV1beta4(settings) && { apiServer: { ...apiServer, timeoutForControlPlane: v1beta3Timeout(input) } }),
  };
}

const formatDays = (days: number | undefined): string | undefined => (days === undefined ? undefined : `${days * 24}h`);

/** Returns the distinct names and addresses at which clients may reach the API. */
function certificateNames({ settings, controlPlanes }: InitInput): readonly string[] {
  const names = [
    settings.endpoint,
    settings.vip,
    ...controlPlanes.flatMap((machine) => [machine.name, ...listNodeAddresses(machine, settings)]),
  ];
  return [...new Set([...names, ...settings.certSANs].filter((name) => name !== undefined))];
}

function etcdFields({ settings, etcdPeerSANs: peerCertSANs }: InitInput): KubeadmDocument {
  const { dataDir, image, extraArgs, external } = settings.etcd;
  // kubeadm rejects a configuration that has both `external` and `local`.
  if (external !== undefined) return { external };
  const { imageRepository, imageTag } = image;
  return { local: { dataDir, imageRepository, imageTag, extraArgs: formatFlags(settings, extraArgs), peerCertSANs } };
}

/** Builds the configuration file for `kubeadm init` and its phases. */
export function buildInitConfig(input: InitInput): string {
  const { kubeProxy } = input.settings;
  // kubeadm stores this document in the cluster, and every node that joins starts from it.
  const kubelet = input.settings.sharedKubelet ?? input.settings.kubelet;
  // The kubelet asks containerd 2 for the driver, and upstream plans to remove the field. Until then, kubeadm fills it in.
  const driver = isAtLeast(input.settings.version, '1.38') ? {} : { cgroupDriver: 'systemd' };
  const documents = [
    initConfiguration(input),
    clusterConfiguration(input),
    // These two are versioned independently of kubeadm's API.
    { apiVersion: 'kubelet.config.k8s.io/v1beta1', kind: 'KubeletConfiguration', ...driver, ...kubelet },
    { apiVersion: 'kubeproxy.config.k8s.io/v1alpha1', kind: 'KubeProxyConfiguration', ...kubeProxy },
  ];
  // Documents that contain a secret are not cached.
  const hasSecret = input.token !== undefined || input.certificateKey !== undefined;
  return documents.map(hasSecret ? toYaml : toYamlCached).join('---\n');
}

/** Builds the configuration file for `kubeadm join`. */
export function buildJoinConfig(input: JoinInput): string {
  const { settings, token, certificateKey, discoveryFile } = input;
  const bootstrapToken = { token, apiServerEndpoint: formatEndpoint(settings), caCertHashes: [input.caCertHash] };
  const method =
    discoveryFile === undefined
      ? { bootstrapToken }
      : { file: { kubeConfigPath: discoveryFile }, tlsBootstrapToken: token };
  return toYaml({
    apiVersion: apiVersion(settings),
    kind: 'JoinConfiguration',
    nodeRegistration: nodeRegistration(input),
    discovery: { ...method, timeout: v1beta3Timeout(input) },
    patches: patchesField(settings),
    timeouts: v1beta4Timeouts(input),
    controlPlane:
      certificateKey === undefined ? undefined : { localAPIEndpoint: localAPIEndpoint(input), certificateKey },
  });
}

/** Builds the kubeconfig, in one line, with which a joining node finds the cluster and authenticates from the start. */
export const buildDiscoveryKubeconfig = (settings: ClusterSettings, caPem: string, token: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [
      {
        name: 'cluster',
        cluster: {
          server: `https://${formatEndpoint(settings)}`,
          'certificate-authority-data': Buffer.from(`${caPem}\n`).toString('base64'),
        },
      },
    ],
    users: [{ name: 'join', user: { token } }],
    contexts: [{ name: 'join', context: { cluster: 'cluster', user: 'join' } }],
    'current-context': 'join',
  });

// Go's YAML parsers follow YAML 1.1, in which `no`, `on` and 0644 are strings only if quoted.
const toYaml = (document: KubeadmDocument): string => stringify(document, { version: '1.1', lineWidth: 0 });

const toYamlCached = memoize(toYaml, JSON.stringify);

/**
 * Returns the value for `discovery.bootstrapToken.caCertHashes`: the SHA-256 of the certificate's public key (SPKI,
 * DER). Computed on the controller, so hosts need no openssl.
 * @throws if the text is not a PEM certificate
 * @see https://kubernetes.io/docs/reference/setup-tools/kubeadm/kubeadm-join/#token-based-discovery-with-ca-pinning
 */
export function caCertHash(pem: string): string {
  const key = new X509Certificate(pem).publicKey.export({ type: 'spki', format: 'der' });
  return `sha256:${hash('sha256', key)}`;
}

/** Writes stdin to `$d/config.yaml`, in a private directory on tmpfs. It and the patches are removed when the script exits. */
export const writeTempConfig = (name: string): Script => sh`rm -rf /run/konverge-${name}.*
remove_patches() { [ ! -d ${patchesDir} ] || { rm -f ${patchesDir}/*; rmdir ${patchesDir}; }; }
d=$(mktemp -d /run/konverge-${name}.XXXXXX) || exit 1
trap 'rm -rf "$d"; remove_patches' EXIT
trap 'exit 129' HUP; trap 'exit 130' INT; trap 'exit 143' TERM
cat >"$d/config.yaml" || exit 1`;

/**
 * Exits with kubeadm's error if `$d/config.yaml` has an unknown field, such as a misspelled kubelet setting. `init` and
 * `join` only warn about such fields and ignore them. The subcommand exists since kubeadm 1.26.
 */
export const validateKubeadmConfig: Script = sh`
if kubeadm config validate --help 2>/dev/null | grep -q 'config validate'; then
  kubeadm config validate --config "$d/config.yaml" >"$d/log" 2>&1 </dev/null || { tail -n 20 "$d/log" >&2; exit 65; }
fi`;

/**
 * Sets the positional parameters to a kubeadm flag if the etcd directory is a new file system that holds only
 * lost+found, which kubeadm rejects as not empty. Otherwise it clears them.
 */
export function allowLostAndFound(settings: ClusterSettings): Script {
  const dataDir = stackedEtcdDataDir(settings);
  if (dataDir === undefined) return sh`set --`;
  const flag = `--ignore-preflight-errors=DirAvailable-${dataDir.replaceAll('/', '-')}`;
  return sh`set --; [ "$(ls -A ${dataDir} 2>/dev/null)" != lost+found ] || set -- ${flag}`;
}
