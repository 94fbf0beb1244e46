# yaml-language-server: $schema=../../../../group_vars/schema.json
#
# Vars for all hosts. Precedence, lowest first: this file, control-plane.yaml and workers.yaml, a host's `vars` in hosts.ts,
# and -e on the command line. Maps are merged; lists and scalars are replaced.
# docs/reference/variables.md lists all vars and their defaults.
# For a secret, write  key: !env NAME_OF_AN_ENVIRONMENT_VARIABLE, or encrypt it with `npx konverge secrets`.

cluster:
  name: kubernetes
  nodeNetwork: 192.0.2.0/24
  # Do not use 10.96.0.0/8: it means 10.0.0.0/8, which overlaps with every private network in that range.
  podSubnet: 10.244.0.0/16
  serviceSubnet: 172.16.0.0/16
  dnsDomain: cluster.local
  endpoint:
    vip: 192.0.2.240
    port: 8443
    # Set the name before the first run: it is written to the certificates and every kubeconfig.
    # name: k8s-api.example.internal
  # Extra names for the API server's certificate.
  certSANs: []
  # stacked: one member on each control-plane node. external: a systemd service on the hosts of the group etcd in hosts.ts.
  # This cannot be changed after the first run.
  etcd: stacked

# Quote versions: YAML reads 1.30 as the number 1.3. `kubernetes` selects the defaults of all others (`npx konverge releases`).
# The versions below are old, and 1.29 is end-of-life. For a new cluster, write only  kubernetes: "1.36.7".
versions:
  kubernetes: "1.29.6"
  containerd: "1.6.33"
  runc: "1.1.12"
  cniPlugins: "1.4.0"
  crictl: "1.29.0"
  nerdctl: "1.4.0"
  calico: "3.28.0"

# upstream | aliyun | the URL of a bundle for air-gapped sites, such as http://192.0.2.5:5080 | a map of custom mirrors.
# With aliyun, programs and manifests still come from GitHub. docs/operations/mirrors.md shows how to replace that too.
mirror: aliyun

# An HTTP proxy for packages, downloads and images. Cluster traffic bypasses it.
# proxy:
#   http: http://proxy.example.internal:3128
# trustedCAs: |                 # CA certificates of your mirrors and registries
#   -----BEGIN CERTIFICATE-----

# Nothing is installed without a checksum. For versions that are not in the catalogue, run: npx konverge lock

timezone: Asia/Shanghai

chrony:
  # Two pools, so that one bad source is noticed.
  pools: [ntp.aliyun.com, cn.pool.ntp.org]
  # No host serves time to the others, because a single internal server is a single point of failure.
  allow: []

# The modules and sysctls that a node requires are derived from the other vars; these two lists add to them.
# kernelModules: [dm_crypt]

# Optional tuning. Deliberately omitted: fs.file-max and fs.nr_open (systemd sets higher ones), disable_ipv6 (breaks ::1),
# rp_filter=0 (gives up anti-spoofing), tcp_syn_retries=1 (gives up after 3 s), tcp_tw_reuse, tcp_max_tw_buckets=6000
# (low for proxies), swappiness (there is no swap).
sysctl:
  # For many connections. The NodePort range is reserved, so that ephemeral ports never use it.
  net.ipv4.ip_local_reserved_ports: "30000-32767"
  net.core.netdev_max_backlog: 16384
  net.core.somaxconn: 32768
  net.ipv4.tcp_max_syn_backlog: 8096
  net.ipv4.tcp_max_orphans: 262144
  net.ipv4.tcp_synack_retries: 2
  net.ipv4.tcp_syncookies: 1
  net.ipv4.tcp_fin_timeout: 30
  net.ipv4.tcp_timestamps: 1
  net.ipv4.tcp_keepalive_time: 600
  net.ipv4.tcp_keepalive_intvl: 30
  net.ipv4.tcp_keepalive_probes: 10
  net.netfilter.nf_conntrack_max: 2310720
  # Buffers; the third number of tcp_rmem and tcp_wmem equals the maximum above.
  net.core.rmem_default: 6291456
  net.core.wmem_default: 6291456
  net.core.rmem_max: 16777216
  net.core.wmem_max: 16777216
  net.ipv4.tcp_rmem: 10240 87380 16777216
  net.ipv4.tcp_wmem: 10240 87380 16777216
  # For large neighbour tables.
  net.ipv4.neigh.default.gc_stale_time: 120
  net.ipv6.neigh.default.gc_thresh1: 8192
  net.ipv6.neigh.default.gc_thresh2: 32768
  net.ipv6.neigh.default.gc_thresh3: 65536
  net.ipv4.conf.all.arp_announce: 2
  net.ipv4.conf.default.arp_announce: 2
  net.ipv4.conf.lo.arp_announce: 2
  # For many processes, inotify watches and memory maps.
  kernel.pid_max: 4194303
  fs.inotify.max_user_instances: 8192
  fs.inotify.max_user_watches: 524288
  vm.max_map_count: 262144

# off: no firewall. rules: run firewalld with the cluster's ports open. unmanaged: leave it as it is.
firewall: off
# Kubernetes recommends permissive. On RHEL 9, 'disabled' in the configuration file no longer disables SELinux.
selinux: permissive

# Settings of an external etcd. Put its data on a fast, dedicated disk.
# etcd:
#   dataDir: /var/lib/etcd
#   quota: 8192                 # MiB

containerd:
  # Registry mirrors, tried in order before the registry itself:
  # registries:
  #   docker.io: { mirrors: ['https://mirror.example.internal'] }
  # Each login is sent only to its own registry or mirror:
  # logins:
  #   mirror.example.internal: { user: puller, password: !env REGISTRY_PASSWORD }
  # root: /data/containerd
  registries: {}

nerdctl:
  enabled: true

# Needed only on hosts that build images; see versions.buildkit.
buildkit:
  enabled: false

network:
  # calico | manifest (another plugin, such as Cilium; see network.manifest) | none (you install one yourself)
  plugin: calico

calico:
  # plain (no Typha) is suitable for up to 50 hosts.
  variant: typha
  encapsulation: ipip
  mode: Always

kubeconfig:
  users: [root]
