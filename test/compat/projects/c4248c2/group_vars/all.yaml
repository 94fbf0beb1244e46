# yaml-language-server: $schema=./schema.json
#
# What is true of every host. control-plane.yaml and workers.yaml win over this file, `vars` of a host in hosts.ts over
# them, and -e on the command line over all. Maps are merged, lists and single values are replaced.
# Every var there is, with its default, stands in docs/vars.md; this file says what you are likely to want to see or change.
# A value that must not be in a file:  key: !env NAME_OF_AN_ENVIRONMENT_VARIABLE; or encrypted in it: docs/secrets.md

cluster:
  name: kubernetes
  nodeNetwork: 192.0.2.0/24
  # Not 10.96.0.0/8: with its host bits that is all of 10.0.0.0/8, and swallows every private network there.
  podSubnet: 10.244.0.0/16
  serviceSubnet: 172.16.0.0/16
  dnsDomain: cluster.local
  endpoint:
    vip: 192.0.2.240
    port: 8443
    # A name can only be had from the start: it goes into the certificates and every kubeconfig.
    # name: k8s-api.example.internal
  # More names for the API server's certificate.
  certSANs: []
  # stacked: a member on each control plane. external: a service on the hosts of the group etcd in hosts.ts. A cluster keeps
  # what it began with.
  etcd: stacked

# Always in quotes: 1.30 without them is the number 1.3. `kubernetes` alone would do: it chooses all others (playbooks/releases.ts
# lists them). These are older, and the support of 1.29 has ended; for a new cluster write no more than  kubernetes: "1.36.4".
versions:
  kubernetes: "1.29.6"
  containerd: "1.6.33"
  runc: "1.1.12"
  cniPlugins: "1.4.0"
  crictl: "1.29.0"
  nerdctl: "1.4.0"
  calico: "3.28.0"

# upstream | aliyun | http://192.0.2.5:5080, a bundle for a site without internet (docs/bundle.md) | a map of addresses of
# your own, all of them:
# mirror:
#   kubernetesPackages: http://mirror.example.internal/kubernetes   # holds v1.29/deb/ and v1.29/rpm/
#   imageRepository: registry.example.internal/k8s
#   calicoImages: registry.example.internal/calico
#   releases: http://mirror.example.internal/github                 # holds containerd/containerd/releases/download/…
#   calicoManifests: http://mirror.example.internal/calico          # holds v3.28.0/manifests/…
#   packageMirror:
#     rocky: http://mirror.example.internal/rocky
#     debian: http://mirror.example.internal/debian
mirror: aliyun

# Between the hosts and what they install; nothing of the cluster itself goes through it.
# proxy:
#   http: http://proxy.example.internal:3128
# authorities: |                # who signed the certificates of your own mirrors and registries
#   -----BEGIN CERTIFICATE-----

# sha256 of versions that this release does not know; nothing is installed without.
# checksums:
#   containerd-1.6.36: { amd64: …, arm64: … }
#   calico-typha-3.28.1: …

timezone: Asia/Shanghai

chrony:
  # Two pools, so that one bad source is noticed.
  pools: [ntp.aliyun.com, cn.pool.ntp.org]
  # No host serves time to the others: with a single inner server all clocks would depend on it.
  allow: []

# nf_conntrack too: net.netfilter.nf_conntrack_max does not exist without it.
kernelModules: [overlay, br_netfilter, nf_conntrack]

# Each key once. Left out on purpose: fs.file-max and fs.nr_open (systemd sets higher ones), disable_ipv6 (breaks ::1),
# rp_filter=0 (gives up anti-spoofing), tcp_syn_retries=1 (gives up after 3 s), tcp_tw_reuse, tcp_max_tw_buckets=6000
# (low for proxies), swappiness (there is no swap).
sysctl:
  # What Kubernetes needs.
  net.ipv4.ip_forward: 1
  net.bridge.bridge-nf-call-iptables: 1
  net.bridge.bridge-nf-call-ip6tables: 1
  net.bridge.bridge-nf-call-arptables: 1
  # What the kubelet expects of a node (protectKernelDefaults).
  kernel.panic: 10
  kernel.panic_on_oops: 1
  vm.overcommit_memory: 1
  vm.panic_on_oom: 0
  # Many connections. NodePorts are kept free, instead of a port range that cuts into them.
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
  # Many neighbours.
  net.ipv4.neigh.default.gc_stale_time: 120
  net.ipv6.neigh.default.gc_thresh1: 8192
  net.ipv6.neigh.default.gc_thresh2: 32768
  net.ipv6.neigh.default.gc_thresh3: 65536
  net.ipv4.conf.all.arp_announce: 2
  net.ipv4.conf.default.arp_announce: 2
  net.ipv4.conf.lo.arp_announce: 2
  # Many processes, files watched and mapped.
  kernel.pid_max: 4194303
  fs.inotify.max_user_instances: 8192
  fs.inotify.max_user_watches: 524288
  vm.max_map_count: 262144

# off: no firewall. rules: firewalld runs, with what the cluster needs open.
firewall: off
# Permissive is what Kubernetes asks for; on RHEL 9 'disabled' in the file no longer disables it anyway.
selinux: permissive

# How an external etcd runs; its data wants a fast disk of its own.
# etcd:
#   dataDir: /var/lib/etcd
#   quota: 8192                 # MiB

containerd:
  # Mirrors of registries, tried in order before the registry itself:
  # registries:
  #   docker.io: { mirrors: ['https://mirror.example.internal'], user: puller, password: !env REGISTRY_PASSWORD }
  registries: {}

nerdctl:
  enabled: true

# Only where images are built; see versions.buildkit.
buildkit:
  enabled: false

network:
  # calico | manifest (one of your own, such as Cilium's: docs/vars.md) | none (you install one yourself)
  plugin: calico

calico:
  # plain (no Typha) does up to 50 hosts.
  variant: typha
  # Not 1: with a single Typha its host is a single point of failure.
  typhaReplicas: 3
  encapsulation: ipip
  mode: Always

kubeconfig:
  users: [root]
