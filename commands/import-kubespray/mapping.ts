import { isTruthy, stringify } from '../../lib/ansible/jinja.ts';
import { hasUrlCredentials } from '../../lib/core/url-credentials.ts';
import { isEmpty, isOff, type VarLookup } from './converters.ts';

export type Condition = (lookUp: VarLookup) => boolean;

/** Maps a var of Kubespray, or of a similar inventory, to a konverge var. */
export interface VarMapping {
  readonly from: string;
  /** The dotted path of the konverge var. */
  readonly to: string;
  /** Converts the value, or returns undefined to set nothing. By default the value is copied. */
  readonly convert?: (value: unknown, lookUp: VarLookup) => unknown;
  /** Whether the mapping applies, given the host's other vars. */
  readonly when?: Condition;
  /** Lists the parts of the value that `convert` leaves out, and what to do about them. */
  readonly dropped?: {
    readonly list: (value: unknown, lookUp: VarLookup) => readonly string[];
    readonly alternative: string;
  };
  /** A remark for the table in the docs. */
  readonly remark?: string;
}

type Row = readonly [from: string, to: string, convert?: VarMapping['convert']];

/** Builds mappings into the map at `prefix`. */
export const section = (
  prefix: string,
  rows: readonly Row[],
  shared: Pick<VarMapping, 'when' | 'remark'> = {},
): readonly VarMapping[] =>
  rows.map(([from, to, convert]) => ({
    from,
    to: to === '' ? prefix : `${prefix}.${to}`,
    ...(convert === undefined ? {} : { convert }),
    ...shared,
  }));

export const omitValue = (omitted: unknown) => (value: unknown) => (value === omitted ? undefined : value);

export const isOn =
  (name: string): Condition =>
  (lookUp) =>
    isTruthy(lookUp(name));

export const isUnset =
  (name: string): Condition =>
  (lookUp) =>
    isEmpty(lookUp(name));

export const usesPlugin =
  (name: string): Condition =>
  (lookUp) =>
    (lookUp('kube_network_plugin') ?? 'calico') === name;

export const usesRuntime =
  (name: string): Condition =>
  (lookUp) =>
    (lookUp('container_manager') ?? 'containerd') === name;

export const usesCalico = usesPlugin('calico');

export const isDualStack: Condition = (lookUp) =>
  isTruthy(lookUp('ipv6_stack') ?? lookUp('enable_dual_stack_networks')) && !isOff(lookUp('ipv4_stack'));

/** Calico and flannel, as konverge installs them, need kube-proxy. */
export const needsKubeProxy: Condition = (lookUp) => usesCalico(lookUp) || usesPlugin('flannel')(lookUp);

export const removesKubeProxy: Condition = (lookUp) => {
  const cilium = lookUp('cilium_kube_proxy_replacement');
  return (
    (isOn('kube_proxy_remove')(lookUp) && !needsKubeProxy(lookUp)) ||
    (usesPlugin('cilium')(lookUp) && (isTruthy(cilium) || cilium === 'strict')) ||
    (usesPlugin('kube-router')(lookUp) && isOn('kube_router_run_service_proxy')(lookUp))
  );
};

export const usesStackedEtcd: Condition = (lookUp) =>
  lookUp('etcd_deployment_type') === 'kubeadm' || isTruthy(lookUp('etcd_kubeadm_enabled'));

/** A proxy with a password is not copied, and its exceptions alone would be invalid. */
export const copiesProxy: Condition = (lookUp) =>
  [lookUp('http_proxy'), lookUp('https_proxy')].some((url) => !isEmpty(url) && !hasUrlCredentials(stringify(url)));
