export const adminConf = '/etc/kubernetes/admin.conf';
export const kubeletConf = '/etc/kubernetes/kubelet.conf';
export const bootstrapConf = '/etc/kubernetes/bootstrap-kubelet.conf';
export const kubeconfigFiles = ['admin', 'super-admin', 'kubelet', 'controller-manager', 'scheduler'].map(
  (name) => `/etc/kubernetes/${name}.conf`,
);
export const pkiDir = '/etc/kubernetes/pki';
export const caFile = '/etc/kubernetes/pki/ca.crt';
export const apiServerCertFile = `${pkiDir}/apiserver.crt`;
/** The kubelet's client certificate and key, which it rotates automatically. */
export const kubeletClientFile = '/var/lib/kubelet/pki/kubelet-client-current.pem';
/** Its serving certificate and key, with serverTLSBootstrap. */
export const kubeletServingFile = '/var/lib/kubelet/pki/kubelet-server-current.pem';
export const kubeletConfig = '/var/lib/kubelet/config.yaml';
export const kubeletService = 'kubelet.service';

/** Holds state for later runs. It contains no secrets, and `kubeadm reset` does not remove it. */
export const markerDir = '/etc/kubernetes/konverge';
/** Exists from the start of `kubeadm init` until it succeeds. */
export const initMarker = `${markerDir}/init.unfinished`;
/** Exists from the start of `kubeadm join` until the host has joined. */
export const joinMarker = `${markerDir}/join.unfinished`;
/** The operator's statement that konverge built this node, for one that it does not recognize. */
export const managedMarker = `${markerDir}/managed`;
/** Exists until `adopt` has converted the host. It holds `pending`, and `converting` from the first replaced program. */
export const adoptMarker = `${markerDir}/adopt.unfinished`;
/** Holds the files that `adopt` has replaced, including keys. */
export const replacedFilesDir = '/var/lib/konverge/before-adopt';
/** Exists from the start of a reset until it succeeds. */
export const resetMarker = `${markerDir}/reset.unfinished`;
/** Holds the target version from the first `kubeadm upgrade` attempt on a node until one succeeds. */
export const upgradeMarker = `${markerDir}/upgrade.unfinished`;
/** Exists from the stop of the control plane until a restore has finished. See backup/restore-marker.ts. */
export const restoreMarker = `${markerDir}/restore.unfinished`;
/** Exists while `restore --member` has stopped the control plane of a node. */
export const replaceMemberMarker = `${markerDir}/replace-member.unfinished`;
/** Lists the finished steps of `rotate-ca`, until the old CAs are deleted. */
export const rotationMarker = `${markerDir}/rotate-ca.unfinished`;
/** Describes the change of a node's address or role, until the node is back in service. */
export const changeMarker = '/var/lib/konverge/change-nodes.unfinished';
/** Exists from before the drain of `patch` until the host is back in service. It holds the boot and the pods at its start. */
export const patchMarker = '/var/lib/konverge/patch.unfinished';
/** Exists on the host that gave up the virtual IP for a patch. It has the highest priority, and will claim it again. */
export const vipMarker = '/var/lib/konverge/patch.virtual-ip';

export const manifestsDir = '/etc/kubernetes/manifests';
/** Has a file for each manifest that konverge wrote from `staticPods`. It holds `unfinished` until the pod has started. */
export const staticPodMarkerDir = `${markerDir}/static-pods`;
export const superAdminConf = '/etc/kubernetes/super-admin.conf';

/** The static pod manifest of a stacked etcd member. */
export const etcdManifest = '/etc/kubernetes/manifests/etcd.yaml';

export const controlPlaneManifests = [
  etcdManifest,
  '/etc/kubernetes/manifests/kube-apiserver.yaml',
  '/etc/kubernetes/manifests/kube-controller-manager.yaml',
  '/etc/kubernetes/manifests/kube-scheduler.yaml',
] as const;

export const defaultEtcdDataDir = '/var/lib/etcd';

/** Hints give the full path, because sudo on RHEL does not search /usr/local/bin. */
export const crictlPath = '/usr/local/bin/crictl';

export const criSocket = 'unix:///run/containerd/containerd.sock';

/** The copy of the manifest on each control-plane node. */
export const networkManifestPath = `${markerDir}/network.yaml`;

/** The Service that role ipv6-service creates in kube-system. */
export const ipv6DnsService = 'konverge-dns-ipv6';

export const runcPath = '/usr/local/sbin/runc';
