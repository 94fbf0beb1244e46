# The cluster of the lab's tests: optional settings that the tests exercise. What the lab itself requires is in ../overrides.ts.

cluster:
  name: lab
  nodeNetwork: 10.77.0.0/24
  podSubnet: 10.244.0.0/16
  serviceSubnet: 172.16.0.0/16
  endpoint:
    vip: 10.77.0.240
    port: 8443
    name: api.lab.internal

timezone: Asia/Shanghai

sysctl:
  net.ipv4.ip_local_reserved_ports: "30000-32767"
  net.core.somaxconn: 32768
  net.ipv4.tcp_max_syn_backlog: 8096
  net.ipv4.tcp_fin_timeout: 30
  net.ipv4.tcp_keepalive_time: 600
  # These are not namespaced and cannot be set from a container; the role must report that.
  vm.max_map_count: 262144
  fs.inotify.max_user_watches: 524288

# The clusters of the quick start and of the shapes have the defaults, VXLAN without Typha.
calico:
  variant: typha
  encapsulation: ipip

nerdctl:
  enabled: true
buildkit:
  enabled: true

keepalived:
  authPass: labvrrp1

kubeconfig:
  users: [root]
