# yaml-language-server: $schema=../../../../group_vars/schema.json
#
# Vars for the control-plane nodes.

# The node with the highest priority and a healthy haproxy holds the VIP. Priorities default to 100, 99, 98 … in the
# order of hosts.ts. To override one for a host: vars: { keepalived: { priority: 90 } }
keepalived:
  # Must be unique among the clusters in a network segment.
  virtualRouterId: 51
  # Must exceed the spread of the priorities: with -2 and 100, 90, 70, a failing host would keep the VIP at 98.
  weight: -60
  # Defaults to the interface that has the host's address.
  # interface: ens33
  # By default VRRP is unauthenticated and is sent by unicast to the other control-plane nodes. A password has at most
  # 8 characters and is sent in clear text (RFC 3768 removed it), so it guards against misconfiguration, not attackers.
  # authPass: !env KONVERGE_VRRP_PASS

haproxy:
  maxConnections: 10000
  # In seconds. Keep it high, because kubectl exec, logs and watches can be idle for a long time.
  idleTimeout: 10800
