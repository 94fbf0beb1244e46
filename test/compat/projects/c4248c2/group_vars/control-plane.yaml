# yaml-language-server: $schema=./schema.json
#
# What is true of the control planes.

# The VIP is on the control plane with the highest priority whose haproxy is well. Priorities are 100, 99, 98 … in the
# order of hosts.ts, unless a host has its own: vars: { keepalived: { priority: 90 } }
keepalived:
  # Unique in the network segment: another cluster there needs another number.
  virtualRouterId: 51
  # Not -2: with priorities 100, 90, 70 a failing host would keep 98, and the VIP.
  weight: -60
  # The network interface is found by the host's address.
  # interface: ens33
  # Without a password there is none, and VRRP goes to the other control planes only (unicast). The password crosses the
  # network in clear text (RFC 3768 has dropped it), so it keeps mistakes out, not attackers. 8 characters at most.
  # authPass: !env KONVERGE_VRRP_PASS

haproxy:
  maxConnections: 10000
  # Seconds. Not 35: kubectl exec, logs and watches are quiet for longer than that.
  idleTimeout: 10800
