// Reads the settings that all hosts share.

import { findImageLayout, namedMirrors } from '../../../cluster/core/mirrors.ts';
import { nodeLocalAddress } from '../../../cluster/features/endpoint/schema.ts';
import { parseDuration } from '../../../kube/api/component-config.ts';
import { type StaticPod, staticPodManifestPath } from '../../../kube/control-plane/static-pod.ts';
import { parseHostsLine } from '../../../kube/endpoint/state.ts';
import { listAltNames, parseCertificate } from '../../../kube/etcd/external/certificate.ts';
import { diffResources, kubeadmResources } from '../../../kube/kubeadm/pod-settings.ts';
import { defaultCertificateDays } from '../../../kube/kubeadm/settings.ts';
import { etcdManifest } from '../../../kube/paths.ts';
import { refused } from '../../../lib/index.ts';
import { canonicalAddress, isDualStack, networkOfFamily, nthAddress, splitNetworks } from '../../../lib/internal.ts';
import { type Found, onlyIf, required, suggested } from '../findings.ts';
import { isKubesprayNode, listLocalProxies } from '../kubespray.ts';
import { type ApiState, parseFields } from './api.ts';
import { parsePod } from './control-plane.ts';
import type { Survey } from './survey.ts';

export interface SurveyedHost {
  readonly name: string;
  readonly address: string;
  readonly survey: Survey;
}

export const runsApiServer = ({ survey }: Pick<SurveyedHost, 'survey'>): boolean =>
  survey.files.has(staticPodManifestPath('kube-apiserver'));

export const readPodFlag = (survey: Survey, pod: StaticPod, flag: string): string | undefined => {
  const manifest = survey.files.get(staticPodManifestPath(pod));
  return manifest === undefined ? undefined : parsePod(manifest).flags.get(flag)?.at(-1);
};

/** Lists the hosts of the etcd that this API server uses, unless that is stacked. */
export const listExternalEtcd = (survey: Survey): readonly string[] =>
  survey.files.has(etcdManifest)
    ? []
    : (readPodFlag(survey, 'kube-apiserver', 'etcd-servers')?.split(',') ?? []).map((url) => new URL(url).hostname);

/** The running API servers do not share their port, so haproxy needs another one to start beside them. */
const nodeLocalPort = 6444;

/** Keeps a load balancer. A cluster that depends on one node, or on a proxy on each, gets haproxy on every node. */
function readEndpoint(
  { stored }: ApiState,
  hosts: readonly SurveyedHost[],
  first: Survey,
  apiPort: number,
): readonly Found[] {
  const [name = '', port = apiPort] = stored.controlPlaneEndpoint.split(':');
  const entry = first.files
    .get('/etc/hosts')
    ?.split('\n')
    .map(parseHostsLine)
    .find(({ names }) => names.includes(name));
  const host = entry?.address ?? name;
  const hasProxies = hosts.some(({ survey }) => listLocalProxies(survey).length > 0);
  const isOneNode =
    host === '' || host.startsWith('127.') || hosts.some((other) => [other.name, other.address].includes(host));
  if (!isOneNode && !hasProxies)
    return required('cluster.endpoint', { host, port: Number(port), ...(entry && { name }) });
  return [
    ...suggested('cluster.endpoint.port', host === nodeLocalAddress ? Number(port) : nodeLocalPort),
    // Kubespray configures Calico and Cilium with that address.
    ...onlyIf(isKubesprayNode(first), required('cluster.endpoint.localhost', true)),
  ];
}

/** Returns one spelling for a name in a certificate, where an IPv6 address has no `::`. */
export const normalizeName = (name: string): string => canonicalAddress(name).toLowerCase();

/** Lists the names that kubeadm adds by itself to the certificates of API servers on these hosts. */
export const listBuiltInSans = (
  { stored: { networking } }: ApiState,
  hosts: readonly SurveyedHost[],
): readonly string[] => [
  ...['', '.default', '.default.svc', `.default.svc.${networking.dnsDomain}`].map((suffix) => `kubernetes${suffix}`),
  nthAddress(networkOfFamily(networking.serviceSubnet, 'IPv4') ?? '', 1) ?? '',
  ...hosts.flatMap(({ name, address }) => [name, address]),
];

/** Lists the other names in the API servers' certificates. */
function listExtraSans(api: ApiState, controlPlanes: readonly SurveyedHost[]): readonly string[] {
  const builtIn = listBuiltInSans(api, controlPlanes);
  const names = controlPlanes.flatMap(({ survey }) => {
    const certificate = parseCertificate(survey.files.get('/etc/kubernetes/pki/apiserver.crt') ?? '');
    return certificate === undefined ? [] : listAltNames(certificate).map(normalizeName);
  });
  return [...new Set(names)].filter((name) => !builtIn.includes(name));
}

function readImages({ stored: { imageRepository, dns } }: ApiState): readonly Found[] {
  const { upstream } = namedMirrors;
  const isMirrored = imageRepository !== upstream.imageRepository;
  const hasUpstreamPaths = isMirrored && dns.imageRepository === `${imageRepository}/coredns`;
  return [
    ...onlyIf(isMirrored, [
      ...required('mirror.imageRepository', imageRepository),
      ...suggested('mirror.imageLayout', hasUpstreamPaths ? 'upstream' : findImageLayout(imageRepository)),
      ...suggested('mirror.kubernetesPackages', upstream.kubernetesPackages),
      ...suggested('mirror.releases', upstream.releases),
    ]),
    ...onlyIf(!hasUpstreamPaths, suggested('kubeadm.coreDnsImage.imageRepository', dns.imageRepository)),
  ];
}

function readKubeProxy({ entry }: ApiState): readonly Found[] {
  const config = entry('kube-proxy', 'config.conf');
  if (config === undefined) return required('network.kubeProxy', false);
  return required('kubeadm.kubeProxy.mode', parseFields(config)['mode'] || undefined);
}

/** A dual-stack value is a list in the vars files, and text with a comma once it is parsed. */
export const toSubnetVar = (text: string): string | readonly string[] =>
  isDualStack(text) ? splitNetworks(text) : text;

/** `podSubnet` applies if only the network plugin knows the pods' network. */
export function readCluster(
  api: ApiState,
  hosts: readonly SurveyedHost[],
  first: Survey,
  podSubnet?: string,
): readonly Found[] {
  const { clusterName, kubernetesVersion, networking, certificateValidityPeriod } = api.stored;
  const apiPort = Number(readPodFlag(first, 'kube-apiserver', 'secure-port') ?? 6443);
  const pods = readPodFlag(first, 'kube-controller-manager', 'cluster-cidr') ?? networking.podSubnet ?? podSubnet;
  if (pods === undefined) {
    throw refused('the cluster does not record its pod network', {
      fix: 'pass the address pool of your network plugin with --pod-subnet',
    });
  }
  const days = Math.round((parseDuration(certificateValidityPeriod) ?? 0) / 86_400_000);
  return [
    ...required('versions.kubernetes', kubernetesVersion.replace(/^v/, '')),
    ...required('cluster.name', clusterName),
    ...required('cluster.podSubnet', toSubnetVar(pods)),
    ...required('cluster.serviceSubnet', toSubnetVar(networking.serviceSubnet)),
    ...required('cluster.dnsDomain', networking.dnsDomain),
    ...required('cluster.apiPort', apiPort),
    ...required('cluster.etcd', first.files.has(etcdManifest) ? 'stacked' : 'external'),
    ...required('cluster.certSANs', listExtraSans(api, hosts.filter(runsApiServer))),
    ...readEndpoint(api, hosts, first, apiPort),
    ...readImages(api),
    ...onlyIf(days > 0 && days !== defaultCertificateDays, suggested('certificates.validityDays', days)),
    ...required('network.plugin', 'none'),
    ...readKubeProxy(api),
    ...suggested('coredns.resources', api.dnsResources && diffResources(kubeadmResources.coredns, api.dnsResources)),
    ...onlyIf(api.isDnsOnePerNode, suggested('coredns.onePerNode', true)),
  ];
}
