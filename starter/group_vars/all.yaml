# yaml-language-server: $schema=../node_modules/konverge/group_vars/schema.json
#
# Settings for all hosts. Everything else has a default; see node_modules/konverge/docs/reference/variables.md

cluster:
  nodeNetwork: 192.0.2.0/24 # the network of your machines
  podSubnet: 10.244.0.0/16 # these two are used inside the cluster only,
  serviceSubnet: 10.96.0.0/16 # and must not overlap your networks
  endpoint:
    vip: 192.0.2.10 # an unused address in nodeNetwork for the API server

# The Kubernetes version selects all other component versions. Keep the quotes.
versions:
  kubernetes: "1.36.4"

chrony:
  pools: [pool.ntp.org] # your time servers
