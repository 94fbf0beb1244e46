/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [cluster/features/endpoint, kube/endpoint, kube/kubeadm, playbooks/site.ts, playbooks/verify.ts, roles/buildkit,
   roles/calico, roles/chrony, roles/cni-plugins, roles/containerd, roles/crictl, roles/haproxy, roles/hostname,
   roles/keepalived, roles/kube-images, roles/kube-packages, roles/kubeadm-init, roles/kubeadm-join, roles/kubeconfig,
   roles/nerdctl, roles/network-ready, roles/package-repos, roles/preflight, roles/runc, roles/swap, roles/sysctl,
   roles/verify]
proves:
  Installation with a virtual IP: cluster with stubs
*/

// Builds the five-node cluster with a virtual IP that most fault tests and the benchmark start from. `npm test` runs the same
// tests on three hosts.
import '../e2e/site-1-install.lab.test.ts';
