// Mappings to the API endpoint, the cluster's networks, the network plugin and CoreDNS.

import { isTruthy, stringify } from '../../lib/ansible/jinja.ts';
import { isPlainMap } from '../../lib/core/objects.ts';
import { ciliumMappings } from './cilium-mappings.ts';
import {
  isEmpty,
  isOff,
  selectField,
  splitList,
  toNumber,
  toStringList,
  toVersion,
  type VarLookup,
} from './converters.ts';
import {
  type Condition,
  isDualStack,
  isOn,
  isUnset,
  omitValue,
  removesKubeProxy,
  section,
  usesCalico,
  usesPlugin,
  type VarMapping,
} from './mapping.ts';

const balancerField = (lookUp: VarLookup, key: string): unknown => selectField(key)(lookUp('loadbalancer_apiserver'));
const apiPort = (lookUp: VarLookup): unknown => toNumber(lookUp('kube_apiserver_port') ?? 6443);

/** With kube-vip, `loadbalancer_apiserver` repeats the virtual IP. Any other address is somebody else's load balancer. */
const usesKubeVip: Condition = (lookUp) =>
  ![lookUp('kube_vip_enabled'), lookUp('kube_vip_controlplane_enabled')].some(isOff) &&
  [undefined, lookUp('kube_vip_address')].includes(balancerField(lookUp, 'address'));

export const hasVip: Condition = (lookUp) => usesKubeVip(lookUp) && !isUnset('kube_vip_address')(lookUp);

/** Whether only `apiserver_loadbalancer_domain_name` says where the load balancer is. */
const hasNamedBalancer: Condition = (lookUp) =>
  !isUnset('loadbalancer_apiserver')(lookUp) && !hasVip(lookUp) && balancerField(lookUp, 'address') === undefined;

const endpoint: readonly VarMapping[] = [
  { from: 'kube_vip_address', to: 'cluster.endpoint.vip', when: usesKubeVip, remark: 'managed by keepalived' },
  {
    from: 'kube_vip_address',
    to: 'cluster.endpoint.port',
    convert: (_, lookUp) => apiPort(lookUp),
    when: hasVip,
    remark: 'the port of the API servers',
  },
  { from: 'kube_vip_interface', to: 'keepalived.interface', when: hasVip },
  {
    from: 'loadbalancer_apiserver',
    to: 'cluster.endpoint.host',
    convert: selectField('address'),
    when: (lookUp) => !hasVip(lookUp),
    remark: 'the `address` field, unless it is `kube_vip_address`',
  },
  {
    from: 'loadbalancer_apiserver',
    to: 'cluster.endpoint.port',
    convert: (value, lookUp) => selectField('port')(value) ?? apiPort(lookUp),
    remark: 'the `port` field',
  },
  {
    from: 'apiserver_loadbalancer_domain_name',
    to: 'cluster.endpoint.host',
    when: hasNamedBalancer,
    remark: 'if `loadbalancer_apiserver` has no address',
  },
  {
    from: 'apiserver_loadbalancer_domain_name',
    to: 'cluster.endpoint.name',
    convert: (value) => (/^(?:localhost|[\d.]+)$/.test(stringify(value)) ? undefined : value),
    when: (lookUp) => !hasNamedBalancer(lookUp),
  },
];

const subnet = (from: string, to: string): readonly VarMapping[] => [
  { from, to },
  {
    from: `${from}_ipv6`,
    to,
    convert: (value, lookUp) => (isUnset(from)(lookUp) ? undefined : [lookUp(from), value]),
    when: isDualStack,
    remark: 'with `ipv6_stack` or `enable_dual_stack_networks`',
  },
];

const maskSize = (from: string, flag: string, when: Condition, remark: string): VarMapping => ({
  from,
  to: `kubeadm.controllerManagerExtraArgs.${flag}`,
  convert: (value) => omitValue('24')(stringify(value)),
  when: (lookUp) => !usesCalico(lookUp) && when(lookUp),
  remark,
});

const subnets: readonly VarMapping[] = [
  ...subnet('kube_pods_subnet', 'cluster.podSubnet'),
  ...subnet('kube_service_addresses', 'cluster.serviceSubnet'),
  maskSize('kube_network_node_prefix', 'node-cidr-mask-size', (lookUp) => !isDualStack(lookUp), 'not with Calico'),
  maskSize('kube_network_node_prefix', 'node-cidr-mask-size-ipv4', isDualStack, 'dual stack, not with Calico'),
  maskSize('kube_network_node_prefix_ipv6', 'node-cidr-mask-size-ipv6', isDualStack, 'dual stack, not with Calico'),
];

const usesIpip: Condition = (lookUp) => (lookUp('calico_ipip_mode') ?? 'Never') !== 'Never';

const calico: readonly VarMapping[] = [
  { from: 'calico_version', to: 'versions.calico', convert: toVersion, when: usesCalico },
  ...section(
    'calico',
    [
      ['calico_vxlan_mode', 'encapsulation', (value) => (value === 'Never' ? 'ipip' : 'vxlan')],
      ['calico_vxlan_mode', 'mode'],
    ],
    {
      when: (lookUp) => usesCalico(lookUp) && !usesIpip(lookUp),
      remark: 'if both modes are `Never`, BGP routes unencapsulated traffic',
    },
  ),
  ...section(
    'calico',
    [
      ['calico_ipip_mode', 'encapsulation', () => 'ipip'],
      ['calico_ipip_mode', 'mode'],
    ],
    { when: (lookUp) => usesCalico(lookUp) && usesIpip(lookUp), remark: 'unless `Never`' },
  ),
  ...section(
    'calico',
    [
      ['calico_mtu', 'mtu', toNumber],
      ['calico_veth_mtu', 'mtu', toNumber],
      ['calico_ip_auto_method', 'autodetection'],
      ['typha_enabled', 'variant', (value) => (isTruthy(value) ? 'typha' : 'plain')],
    ],
    { when: usesCalico },
  ),
  {
    from: 'typha_replicas',
    to: 'calico.typhaReplicas',
    convert: toNumber,
    when: (lookUp) => usesCalico(lookUp) && isOn('typha_enabled')(lookUp),
    remark: 'with `typha_enabled`',
  },
];

export const builtInPlugins = ['calico', 'cilium', 'flannel', 'kube-router'];

export const usesCustomChart: Condition = (lookUp) =>
  usesPlugin('custom_cni')(lookUp) && !isUnset('custom_cni_chart_ref')(lookUp);

const plugins: readonly VarMapping[] = [
  {
    from: 'kube_network_plugin',
    to: 'network.plugin',
    convert: (value, lookUp) =>
      usesCustomChart(lookUp) ? 'chart' : (builtInPlugins.find((name) => name === value) ?? 'none'),
    remark: '`custom_cni` with a chart becomes `chart`; plugins that are not built in become `none`',
  },
  ...['kube_proxy_remove', 'cilium_kube_proxy_replacement', 'kube_router_run_service_proxy'].map((from) => ({
    from,
    to: 'network.kubeProxy',
    convert: (value: unknown) => (isTruthy(value) || value === 'strict' ? false : undefined),
    when: removesKubeProxy,
  })),
  ...ciliumMappings,
  ...section(
    'network.flannel',
    [
      ['flannel_version', 'version', toVersion],
      ['flannel_backend_type', 'backend'],
    ],
    { when: usesPlugin('flannel') },
  ),
  ...section(
    'network.kubeRouter',
    [
      ['kube_router_version', 'version', toVersion],
      ['kube_router_extra_args', 'extraArgs', toStringList],
    ],
    { when: usesPlugin('kube-router') },
  ),
  ...section(
    'network.chart',
    [
      ['custom_cni_chart_ref', 'chart', (value) => stringify(value).replace(/^[\w.-]+\/(?=[\w.-]+$)/, '')],
      ['custom_cni_chart_repository_url', 'repository'],
      ['custom_cni_chart_version', 'version', stringify],
      ['custom_cni_chart_release_name', 'release'],
      ['custom_cni_chart_namespace', 'namespace'],
      ['custom_cni_chart_values', 'values'],
    ],
    { when: usesCustomChart },
  ),
];

/** A zone can also have a protocol and a port, which a stub domain cannot. */
const isDomain = (zone: string): boolean => /^[a-z\d][a-z\d.-]*$/i.test(zone);

const listZones = (value: unknown) =>
  (Array.isArray(value) ? value : [])
    .filter(isPlainMap)
    .flatMap(({ zones = [], nameservers = [], rewrite }) =>
      splitList(zones).map((zone) => ({ zone, servers: splitList(nameservers), rewrites: !isEmpty(rewrite) })),
    );

const duration = /^(?:\d+(?:\.\d+)?(?:ms|s|m|h))+$/;

/** The options of CoreDNS's `forward` that konverge has, each with the arguments that it accepts. */
const forwardOptions: readonly (readonly [from: string, to: string, args: RegExp])[] = [
  ['policy', 'policy', /^(?:random|round_robin|sequential)$/],
  ['prefer_udp', 'preferUdp', /^$/],
  ['force_tcp', 'forceTcp', /^$/],
  ['max_concurrent', 'maxConcurrent', /^\d+$/],
  ['max_fails', 'maxFails', /^\d+$/],
  ['health_check', 'healthCheck', duration],
  ['expire', 'expire', duration],
];

const listForwardOptions = (value: unknown) =>
  Object.entries(isPlainMap(value) ? value : {}).map(([name, args]) => {
    const text = stringify(args ?? '').trim();
    const to = forwardOptions.find(([from, , pattern]) => from === name && pattern.test(text))?.[1];
    return { name, to, value: text === '' ? true : toNumber(text) };
  });

const dns: readonly VarMapping[] = [
  { from: 'upstream_dns_servers', to: 'coredns.upstreams', convert: splitList },
  {
    from: 'dns_upstream_forward_extra_opts',
    to: 'coredns.forward',
    convert: (options) =>
      Object.fromEntries(
        listForwardOptions(options).flatMap(({ to, value }) => (to === undefined ? [] : [[to, value]])),
      ),
    dropped: {
      list: (options) => listForwardOptions(options).flatMap(({ name, to }) => (to === undefined ? [name] : [])),
      alternative: 'set coredns.forward.tlsServername for TLS, and add other options to the Corefile',
    },
  },
  ...['nodelocaldns_external_zones', 'coredns_external_zones'].map((from) => ({
    from,
    to: 'coredns.stubDomains',
    convert: (value: unknown) =>
      Object.fromEntries(
        listZones(value).flatMap(({ zone, servers }) => (isDomain(zone) ? [[zone.replace(/\.$/, ''), servers]] : [])),
      ),
    dropped: {
      list: (value: unknown) =>
        listZones(value).flatMap(({ zone, rewrites }) =>
          isDomain(zone) ? (rewrites ? `rewrite of ${zone}` : []) : zone,
        ),
      alternative: 'add it to the Corefile; konverge keeps your edits',
    },
  })),
];

export const networkMappings: readonly VarMapping[] = [...endpoint, ...subnets, ...plugins, ...calico, ...dns];
