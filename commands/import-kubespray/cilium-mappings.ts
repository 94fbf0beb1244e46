// Mappings to the values of Cilium's chart.

import { isTruthy } from '../../lib/ansible/jinja.ts';
import { toBoolean, toNumber, toVersion } from './converters.ts';
import { omitValue, section, usesPlugin, type VarMapping } from './mapping.ts';

const usesCilium = usesPlugin('cilium');

export const ciliumMappings: readonly VarMapping[] = [
  ...section(
    'network.cilium',
    [
      ['cilium_version', 'version', toVersion],
      ['cilium_mtu', 'values.MTU', (value) => omitValue(0)(toNumber(value))],
      ['cilium_tunnel_mode', 'values.tunnelProtocol', omitValue('disabled')],
      ['cilium_tunnel_mode', 'values.routingMode', (value) => (value === 'disabled' ? 'native' : undefined)],
      ['cilium_native_routing_cidr', 'values.ipv4NativeRoutingCIDR'],
      ['cilium_native_routing_cidr_ipv6', 'values.ipv6NativeRoutingCIDR'],
      ['cilium_auto_direct_node_routes', 'values.autoDirectNodeRoutes', toBoolean],
      ['cilium_enable_portmap', 'values.cni.chainingMode', (value) => (isTruthy(value) ? 'portmap' : undefined)],
      ['cilium_enable_bpf_masquerade', 'values.bpf.masquerade', toBoolean],
      ['cilium_enable_bgp_control_plane', 'values.bgpControlPlane.enabled', toBoolean],
      ['cilium_l2announcements', 'values.l2announcements.enabled', toBoolean],
      ['cilium_enable_hubble', 'values.hubble.enabled', toBoolean],
      ['cilium_enable_hubble', 'values.hubble.relay.enabled', toBoolean],
      ['cilium_enable_hubble_ui', 'values.hubble.ui.enabled', toBoolean],
      ['cilium_operator_replicas', 'values.operator.replicas', toNumber],
    ],
    { when: usesCilium },
  ),
  // IPsec needs a Secret with its key, which the import must not copy.
  ...section(
    'network.cilium.values.encryption',
    [
      ['cilium_encryption_enabled', 'enabled', toBoolean],
      ['cilium_encryption_type', 'type'],
      ['cilium_encryption_node_encryption', 'nodeEncryption', toBoolean],
    ],
    {
      when: (lookUp) => usesCilium(lookUp) && lookUp('cilium_encryption_type') === 'wireguard',
      remark: 'only WireGuard',
    },
  ),
  { from: 'cilium_extra_values', to: 'network.cilium.values', when: usesCilium },
];
