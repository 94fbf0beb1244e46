# yaml-language-server: $schema=../node_modules/konverge/group_vars/schema.json
#
# What is true of every host. All the rest has defaults: node_modules/konverge/docs/vars.md

cluster:
  nodeNetwork: 192.0.2.0/24 # the network of your machines
  podSubnet: 10.244.0.0/16 # these two are used inside the cluster only,
  serviceSubnet: 10.96.0.0/16 # and must be free in your networks
  endpoint:
    vip: 192.0.2.10 # a free address in nodeNetwork: the API server's

# Chooses the versions of everything else. In quotes.
versions:
  kubernetes: "1.36.4"

chrony:
  pools: [pool.ntp.org] # your time servers
