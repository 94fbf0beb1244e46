/** A set of compatible component versions, chosen from what upstream projects test or ship together. */
export interface ReleaseSet {
  readonly kubernetes: string;
  readonly containerd: string;
  readonly runc: string;
  readonly cniPlugins: string;
  readonly crictl: string;
  readonly nerdctl: string;
  readonly buildkit: string;
  readonly calico: string;
  /** The version of an external etcd. */
  readonly etcd: string;
  /** The tag of the pause image that kubeadm uses. */
  readonly pause: string;
}

/** The catalogue entry of one Kubernetes minor version. */
export interface Minor {
  /** The last day of upstream support, from kubernetes.io/releases. */
  readonly endOfLife: string;
  readonly set: ReleaseSet;
  /** The oldest supported patch release of each containerd minor version, from containerd's RELEASES.md. */
  readonly containerd: readonly string[];
  /** The oldest external etcd that kubeadm accepts (MinExternalEtcdVersion), by the first Kubernetes release that requires it. */
  readonly etcd: Readonly<Record<string, string>>;
}

/** A sha256 per CPU architecture, or a single one for an architecture-independent file. */
export type Checksum = string | { readonly amd64?: string | undefined; readonly arm64?: string | undefined };

/** The checksums of an artifact by version. */
export type Sums = Readonly<Record<string, Checksum>>;
