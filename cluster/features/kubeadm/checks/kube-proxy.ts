import { parseDuration } from '../../../../kube/api/component-config.ts';
import type { Problem } from '../../../../lib/index.ts';
import { getAtPath, isAtLeast, isDualStack, parseNetwork } from '../../../../lib/internal.ts';
import { at, error, hasError, note } from '../../../core/problems.ts';
import { between, cidr, each, ipAddress, listOf, logFormat, oneOf, type Rules } from '../../../core/rules.ts';
import { isMap, readGate, toList, toText } from '../../../core/values.ts';
import type { ClusterVars } from '../../../vars.ts';
import { checkFields, type Fields, kubeProxyFields } from './fields.ts';
import { checkGatesField } from './flags.ts';

const path = ['kubeadm', 'kubeProxy'];

// pkg/proxy/apis/config/validation. The IPVS schedulers are the kernel's ip_vs_* modules.
const valueRules: Rules = {
  bindAddress: ipAddress,
  oomScoreAdj: between(-1000, 1000),
  detectLocalMode: oneOf('ClusterCIDR NodeCIDR BridgeInterface InterfaceNamePrefix'),
  'logging.format': logFormat,
  'ipvs.scheduler': oneOf('rr wrr lc wlc lblc lblcr sh dh sed nq mh fo ovf twos', 'an IPVS scheduler'),
  'ipvs.excludeCIDRs': listOf(cidr),
  ...each('iptables.masqueradeBit nftables.masqueradeBit', between(0, 31)),
  ...each('conntrack.maxPerCore conntrack.min clientConnection.burst', between(0)),
};

/** Checks kube-proxy's fields. */
export function checkKubeProxy({
  cluster,
  kubeadm,
  versions: { kubernetes: version },
}: ClusterVars): readonly Problem[] {
  const { kubeProxy: fields } = kubeadm;
  const basic = [...checkFields(kubeProxyFields, { path, fields, version }), ...checkGatesField(path, fields, version)];
  if (hasError(basic)) return basic;
  const values = Object.entries(valueRules).flatMap(([field, rule]) => {
    const value = getAtPath(fields, field.split('.')) ?? '';
    return value === '' ? [] : at([...path, ...field.split('.')], rule(value));
  });
  return [
    ...basic,
    ...values,
    ...checkMode(fields, version),
    ...checkAddresses(fields, version),
    ...checkAddressFamilies(fields, cluster.podSubnet),
    ...checkDetection(fields),
  ];
}

function checkMode(fields: Fields, version: string): readonly Problem[] {
  const mode = toText(fields['mode'] ?? '') || 'iptables';
  const { featureGates: gates } = fields;
  const isOnByDefault = isAtLeast(version, '1.31');
  const hasNftables =
    isAtLeast(version, '1.33') ||
    (readGate(isMap(gates) ? gates : {}, 'NFTablesProxyMode', isOnByDefault ? 'Beta' : 'Alpha') ?? isOnByDefault);
  const gateFix = 'set kubeadm.kubeProxy.featureGates.NFTablesProxyMode: true, or use iptables';
  const period = parseDuration(getAtPath(fields, [mode, 'syncPeriod'])) || 30_000;
  const minPeriod = parseDuration(getAtPath(fields, [mode, 'minSyncPeriod'])) ?? 0;
  return [
    ...at([...path, 'mode'], mode === 'nftables' && !hasNftables && error('nftables needs a feature gate', gateFix)),
    ...at(
      [...path, mode, 'minSyncPeriod'],
      minPeriod > period && error('is longer than syncPeriod, which defaults to 30s', 'raise syncPeriod'),
    ),
    ...['iptables', 'ipvs', 'nftables', 'winkernel'].flatMap((section) => {
      const settings = fields[section];
      // The IPVS mode takes its masquerading settings from the section iptables.
      const isUsed = (key: string): boolean =>
        section === mode || (section === 'iptables' && mode === 'ipvs' && key.startsWith('masquerade'));
      return Object.keys(isMap(settings) ? settings : {})
        .filter((key) => !isUsed(key))
        .flatMap((key) =>
          at(
            [...path, section, key],
            note(`has no effect in mode ${mode}`, 'remove it, or change kubeadm.kubeProxy.mode'),
          ),
        );
    }),
  ];
}

function checkAddresses({ nodePortAddresses }: Fields, version: string): readonly Problem[] {
  const keywords: readonly unknown[] = isAtLeast(version, '1.37') ? ['primary', 'localhost', 'all'] : [];
  const addresses = toList(nodePortAddresses).filter((item) => !keywords.includes(item));
  const problem = addresses.includes('primary')
    ? (addresses.length > 1 || !isAtLeast(version, '1.31')) &&
      error('primary must be the only item, and needs Kubernetes 1.31', 'list networks instead')
    : listOf(cidr)(addresses);
  return at([...path, 'nodePortAddresses'], problem);
}

function checkAddressFamilies({ nodePortAddresses }: Fields, podSubnet: string): readonly Problem[] {
  const families = toList(nodePortAddresses).map((item) => parseNetwork(toText(item))?.family);
  const isUnused = families.length > 0 && families.every((family) => family === 'IPv6') && !isDualStack(podSubnet);
  const problem = note('has only IPv6 networks, but Services have only IPv4', 'list the IPv4 networks for NodePorts');
  return at([...path, 'nodePortAddresses'], isUnused && problem);
}

const detectionFields = [
  ['BridgeInterface', 'bridgeInterface'],
  ['InterfaceNamePrefix', 'interfaceNamePrefix'],
] as const;

const checkDetection = (fields: Fields): readonly Problem[] =>
  detectionFields
    .filter(
      ([mode, field]) => fields['detectLocalMode'] === mode && (getAtPath(fields, ['detectLocal', field]) ?? '') === '',
    )
    .flatMap(([mode, field]) =>
      at([...path, 'detectLocalMode'], error(`${mode} needs a name`, `set detectLocal.${field}`)),
    );
