# yaml-language-server: $schema=./schema.json
#
# Vars for all hosts. Precedence, lowest first: this file, control-plane.yaml and workers.yaml, a host's `vars` in hosts.ts,
# and -e on the command line. Maps are merged; lists and scalars are replaced.
# Everything else has a safe default. docs/reference/variables.md lists all vars and their defaults.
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
versions:
  kubernetes: "1.36.8"

# upstream | aliyun | the URL of a bundle for air-gapped sites, such as http://192.0.2.5:5080 | a map of custom mirrors.
# With aliyun, programs and manifests still come from GitHub. docs/operations/mirrors.md shows how to replace that too.
# mirror: aliyun

# An HTTP proxy for packages, downloads and images. Cluster traffic bypasses it.
# proxy:
#   http: http://proxy.example.internal:3128

# Each host keeps its time zone and its time sources, unless you set them:
# timezone: Asia/Shanghai
# chrony:
#   pools: [ntp.aliyun.com, cn.pool.ntp.org]

# docs/examples/virtual-ip has the same cluster with Kubernetes 1.29, kernel tuning and the settings of each program.
