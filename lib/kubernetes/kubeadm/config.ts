import { createHash, X509Certificate } from 'node:crypto';
import { stringify } from 'yaml';
import { type Script, sh } from '../../index.ts';
import { isAtLeast, memoize } from '../../internal.ts';
import { criSocket } from '../paths.ts';
import { type ClusterSettings, type ComponentSettings, formatEndpoint } from './settings.ts';

/** A host as it appears in kubeadm's configuration. */
export interface Machine {
  readonly name: string;
  readonly address: string;
  /** Scales kubeadm's timeouts; see `HostEntry`. Default: 1. */
  readonly timeoutMultiplier?: number;
  /** @deprecated Use `timeoutMultiplier`. */
  readonly patience?: number;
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
}

/** The input for a JoinConfiguration. */
interface JoinInput {
  readonly settings: ClusterSettings;
  readonly machine: Machine;
  readonly token: string;
  /** See `caCertHash`. */
  readonly caCertHash: string;
  /** Set when joining as a control-plane node. */
  readonly certificateKey?: string;
}

/** One YAML document. */
type KubeadmDocument = Readonly<Record<string, unknown>>;

/** One version of kubeadm's configuration API. */
interface ConfigApi {
  init(input: InitInput): readonly KubeadmDocument[];
  join(input: JoinInput): KubeadmDocument;
}

/** Returns the distinct names and addresses at which clients may reach the API. */
function certificateNames({ settings, controlPlanes }: InitInput): readonly string[] {
  const names = [settings.endpoint, settings.vip, ...controlPlanes.flatMap(({ name, address }) => [name, address])];
  return [...new Set([...names, ...settings.certSANs].filter((name) => name !== undefined))];
}

/** Always sets node-ip: by default the kubelet uses the default route's interface, which may hold the VIP. */
function kubeletFlags(settings: ClusterSettings, machine: Machine): Readonly<Record<string, string>> {
  return { 'node-ip': machine.address, ...settings.kubeletExtraArgs };
}

/** Returns the kubelet and kube-proxy documents, which are versioned independently of kubeadm's API. */
function componentDocuments({ kubelet, kubeProxy }: ClusterSettings): readonly KubeadmDocument[] {
  return [
    {
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      cgroupDriver: 'systemd',
      ...kubelet,
    },
    { apiVersion: 'kubeproxy.config.k8s.io/v1alpha1', kind: 'KubeProxyConfiguration', ...kubeProxy },
  ];
}

/** Formats flags: as a map in v1beta3, and as a list of names and values since v1beta4. */
type FormatFlags = (flags: Readonly<Record<string, string>>) => unknown;

function nodeRegistration(settings: ClusterSettings, machine: Machine, formatFlags: FormatFlags): KubeadmDocument {
  return {
    name: machine.name,
    criSocket: settings.criSocket ?? criSocket,
    kubeletExtraArgs: formatFlags(kubeletFlags(settings, machine)),
    // An absent or null list selects kubeadm's default taints; an empty list means no taints.
    ...(settings.taints === undefined ? {} : { taints: settings.taints }),
    ...(settings.ignorePreflightErrors.length === 0 ? {} : { ignorePreflightErrors: settings.ignorePreflightErrors }),
  };
}

function localAPIEndpoint(settings: ClusterSettings, machine: Machine): KubeadmDocument {
  return { advertiseAddress: machine.address, bindPort: settings.apiPort };
}

/** Returns the timeout of one kubeadm run on this host, in seconds. */
const hostTimeout = (machine: Machine, { timeout }: ClusterSettings): number =>
  timeout * (machine.timeoutMultiplier ?? machine.patience ?? 1);

/** The fields of InitConfiguration that have not changed since v1beta3. */
function initFields({ settings, machine, token, certificateKey }: InitInput, formatFlags: FormatFlags) {
  return {
    kind: 'InitConfiguration',
    ...(token === undefined ? {} : { bootstrapTokens: [{ token, ttl: '15m0s', description: 'konverge: init' }] }),
    localAPIEndpoint: localAPIEndpoint(settings, machine),
    nodeRegistration: nodeRegistration(settings, machine, formatFlags),
    ...(certificateKey === undefined ? {} : { certificateKey }),
  };
}

/** The fields of ClusterConfiguration that have not changed since v1beta3. */
function clusterFields(input: InitInput, formatFlags: FormatFlags) {
  const { settings } = input;
  return {
    kind: 'ClusterConfiguration',
    clusterName: settings.clusterName,
    kubernetesVersion: `v${settings.version}`,
    controlPlaneEndpoint: formatEndpoint(settings),
    imageRepository: settings.imageRepository,
    networking: {
      podSubnet: settings.podSubnet,
      serviceSubnet: settings.serviceSubnet,
      dnsDomain: settings.dnsDomain,
    },
    apiServer: { ...componentFields(settings.apiServer, formatFlags), certSANs: certificateNames(input) },
    controllerManager: componentFields(settings.controllerManager, formatFlags),
    scheduler: componentFields(settings.scheduler, formatFlags),
    etcd: etcdFields(settings, formatFlags),
    dns: imageFields(settings.dns),
  };
}

function etcdFields({ etcd }: ClusterSettings, formatFlags: FormatFlags): KubeadmDocument {
  const { dataDir, extraArgs, external } = etcd;
  // kubeadm rejects a configuration that has both `external` and `local`.
  if (external !== undefined) return { external };
  return { local: { dataDir, ...imageFields(etcd.image), ...extraArgsField(extraArgs, formatFlags) } };
}

function componentFields({ extraArgs, extraVolumes }: ComponentSettings, formatFlags: FormatFlags): KubeadmDocument {
  return { ...extraArgsField(extraArgs, formatFlags), ...(extraVolumes.length === 0 ? {} : { extraVolumes }) };
}

function extraArgsField(flags: Readonly<Record<string, string>>, formatFlags: FormatFlags): KubeadmDocument {
  return Object.keys(flags).length === 0 ? {} : { extraArgs: formatFlags(flags) };
}

function imageFields({ imageRepository, imageTag }: ClusterSettings['dns']): KubeadmDocument {
  return {
    ...(imageRepository === undefined ? {} : { imageRepository }),
    ...(imageTag === undefined ? {} : { imageTag }),
  };
}

function discoveryFields({ settings, token, caCertHash: hash }: JoinInput): KubeadmDocument {
  return { bootstrapToken: { token, apiServerEndpoint: formatEndpoint(settings), caCertHashes: [hash] } };
}

function controlPlaneFields({ settings, machine, certificateKey }: JoinInput): KubeadmDocument {
  if (certificateKey === undefined) return {};
  return { controlPlane: { localAPIEndpoint: localAPIEndpoint(settings, machine), certificateKey } };
}

const v1beta3Version = 'kubeadm.k8s.io/v1beta3';
const asMap = (flags: Readonly<Record<string, string>>): unknown => flags;

/** For Kubernetes before 1.31: flags are maps, and each timeout is a field of the section it applies to. */
const v1beta3: ConfigApi = {
  init(input) {
    const { apiServer, ...cluster } = clusterFields(input, asMap);
    const timeoutForControlPlane = `${hostTimeout(input.machine, input.settings)}s`;
    return [
      { apiVersion: v1beta3Version, ...initFields(input, asMap) },
      { apiVersion: v1beta3Version, ...cluster, apiServer: { ...apiServer, timeoutForControlPlane } },
      ...componentDocuments(input.settings),
    ];
  },
  join(input) {
    const { settings, machine } = input;
    return {
      apiVersion: v1beta3Version,
      kind: 'JoinConfiguration',
      nodeRegistration: nodeRegistration(settings, machine, asMap),
      discovery: { ...discoveryFields(input), timeout: `${hostTimeout(machine, settings)}s` },
      ...controlPlaneFields(input),
    };
  },
};

const v1beta4Version = 'kubeadm.k8s.io/v1beta4';
const asList = (flags: Readonly<Record<string, string>>): unknown =>
  Object.entries(flags).map(([name, value]) => ({ name, value }));

/** A single API call gets a fifth of the timeout, roughly the ratio of kubeadm's defaults. */
function timeouts({ machine, settings }: Pick<JoinInput, 'machine' | 'settings'>) {
  const limit = hostTimeout(machine, settings);
  const duration = `${limit}s`;
  return {
    controlPlaneComponentHealthCheck: duration,
    kubeletHealthCheck: duration,
    tlsBootstrap: duration,
    discovery: duration,
    kubernetesAPICall: `${Math.ceil(limit / 5)}s`,
  };
}

/** For Kubernetes 1.31 and later: flags are lists, and all timeouts are in `timeouts`. */
const v1beta4: ConfigApi = {
  init: (input) => [
    { apiVersion: v1beta4Version, ...initFields(input, asList), timeouts: timeouts(input) },
    { apiVersion: v1beta4Version, ...clusterFields(input, asList) },
    ...componentDocuments(input.settings),
  ],
  join: (input) => ({
    apiVersion: v1beta4Version,
    kind: 'JoinConfiguration',
    nodeRegistration: nodeRegistration(input.settings, input.machine, asList),
    discovery: discoveryFields(input),
    timeouts: timeouts(input),
    ...controlPlaneFields(input),
  }),
};

/** Returns the newest configuration API that this kubeadm version supports. */
function configApi(version: string): ConfigApi {
  return isAtLeast(version, '1.31') ? v1beta4 : v1beta3;
}

/** Builds the configuration file for `kubeadm init` and its phases. */
export function buildInitConfig(input: InitInput): string {
  // Documents that contain a secret are not cached.
  const hasSecret = input.token !== undefined || input.certificateKey !== undefined;
  return configApi(input.settings.version)
    .init(input)
    .map(hasSecret ? toYaml : toYamlCached)
    .join('---\n');
}

/** Builds the configuration file for `kubeadm join`. */
export function buildJoinConfig(input: JoinInput): string {
  return toYaml(configApi(input.settings.version).join(input));
}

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
  return `sha256:${createHash('sha256').update(key).digest('hex')}`;
}

/** Writes stdin to `$d/config.yaml`, in a private directory on tmpfs that is removed when the script exits. */
export const writeTempConfig = (name: string): Script => sh`rm -rf /run/konverge-${name}.*
d=$(mktemp -d /run/konverge-${name}.XXXXXX) || exit 1
trap 'rm -rf "$d"' EXIT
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
