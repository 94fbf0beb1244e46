/** Where kubeadm keeps things, and the few paths of our own beside them. */
export const adminConf = '/etc/kubernetes/admin.conf';
export const kubeletConf = '/etc/kubernetes/kubelet.conf';
export const bootstrapConf = '/etc/kubernetes/bootstrap-kubelet.conf';
export const caFile = '/etc/kubernetes/pki/ca.crt';
/** certificate and key of the kubelet in one file, renewed by itself */
export const kubeletClientFile = '/var/lib/kubelet/pki/kubelet-client-current.pem';
export const kubeletConfig = '/var/lib/kubelet/config.yaml';

/** Notes to the next run. Nothing in here is a secret; `kubeadm reset` leaves it alone. */
export const markerDir = '/etc/kubernetes/konverge';
/** there while `kubeadm init` has begun and not ended well */
export const initMarker = `${markerDir}/init.unfinished`;
/** there while a reset has begun and not ended well */
export const resetMarker = `${markerDir}/reset.unfinished`;

/** of the member that kubeadm runs beside an API server */
export const etcdManifest = '/etc/kubernetes/manifests/etcd.yaml';

export const controlPlaneManifests = [
  etcdManifest,
  '/etc/kubernetes/manifests/kube-apiserver.yaml',
  '/etc/kubernetes/manifests/kube-controller-manager.yaml',
  '/etc/kubernetes/manifests/kube-scheduler.yaml',
] as const;

/** where a member of etcd keeps its data, unless told otherwise */
export const defaultEtcdDataDir = '/var/lib/etcd';

/** where containerd listens, as the CRI writes it */
export const criSocket = 'unix:///run/containerd/containerd.sock';
/** Holds a version from the first `kubeadm upgrade` to it on this control plane, until one has come to its end. */
export const upgradeMarker = `${markerDir}/upgrade.unfinished`;
