/** What a network plugin needs from the nodes and from the other vars. */
export interface PluginNeeds {
  /** `required`: the plugin cannot implement Services. `replaceable`: it does so without kube-proxy. Unset: unknown. */
  readonly kubeProxy?: 'required' | 'replaceable';
  /** It takes pod addresses from the range that the controller manager gives each Node. */
  readonly nodeRanges?: boolean;
  /** It implements Services with IPVS. */
  readonly ipvs?: boolean;
  /** The oldest Linux version. */
  readonly kernel?: string;
  readonly modules?: readonly string[];
  /** The kernel loads it on demand, so it only has to exist. */
  readonly tunnelModule?: string | undefined;
  readonly packages?: readonly string[];
  /** The programs in /opt/cni/bin that it does not bring itself. */
  readonly cniPlugins?: readonly string[];
  /** Its file in /etc/cni/net.d, if an earlier file would take precedence. */
  readonly cniConfig?: string;
  /** Patterns of the interfaces that NetworkManager must leave alone, besides Calico's. */
  readonly interfaces?: readonly string[];
}
