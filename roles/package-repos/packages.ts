/** Packages that Kubernetes and the built-in roles need. */
export const packages = {
  debian: [
    'ca-certificates',
    'conntrack',
    'curl',
    'ebtables',
    'ethtool',
    'iproute2',
    'iptables',
    'kmod',
    'socat',
    'tar',
  ],
  rhel: ['ca-certificates', 'conntrack-tools', 'curl', 'ethtool', 'iproute-tc', 'iptables-nft', 'kmod', 'socat', 'tar'],
} as const;
