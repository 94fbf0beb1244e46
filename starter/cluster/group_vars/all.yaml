# yaml-language-server: $schema=../node_modules/konverge/group_vars/schema.json
#
# Settings for all hosts. Everything else has a default; see node_modules/konverge/docs/reference/variables.md
# The networks and the API endpoint are chosen before the first run; see node_modules/konverge/docs/cluster-shapes.md

# The Kubernetes version selects all other component versions. Keep the quotes.
versions:
  kubernetes: "1.36.8"

# Pod traffic between nodes uses 4789/udp; see node_modules/konverge/docs/reference/networks.md
calico:
  encapsulation: vxlan

# Encrypts Secrets in etcd; see node_modules/konverge/docs/operations/encryption.md
security:
  encryption: true

# Each control-plane node keeps daily backups; see node_modules/konverge/docs/operations/backup-restore.md
backup:
  schedule: "01:30"

# Each host keeps its time zone and its time source. To set them, write a zone such as UTC, and chrony.servers.
timezone: unchanged
chrony:
  keepSources: true

# A drain waits this long for replicas that were evicted earlier, then stops; see node_modules/konverge/docs/operations/draining.md
drain:
  workloadSeconds: 900
  # Nodes that share a Deployment are drained side by side, as far as its maxUnavailable allows.
  useMaxUnavailable: true

# site undoes manual edits of what kubeadm wrote; see node_modules/konverge/docs/operations/drift.md
kubeadm:
  repairDrift: true

# The kubelet waits for containerd, also when an update restarts both.
containerd:
  startsBeforeKubelet: true
