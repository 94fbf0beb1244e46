import { z } from 'zod';
import { concurrentProbe, type Probe, refused, sh } from '../../lib/index.ts';
import { familyOf, named } from '../../lib/internal.ts';
import { defineApiGet, parseApiObjects, systemObjectPath } from '../api/api-get.ts';
import { type ApiServer, checkApiUnready } from '../api/kubectl.ts';
import { digestAnnotation } from '../manifests/manifest-apply.ts';
import { adminConf } from '../paths.ts';

/** How a pool's traffic is encapsulated. Each mode is `Always`, `CrossSubnet` or `Never`. */
export interface Modes {
  readonly ipipMode: string;
  readonly vxlanMode: string;
}

/** A pool without VXLAN gets its routes from BIRD, which runs only with `ipip`. */
export const encapsulationOf = ({ vxlanMode }: Modes): 'ipip' | 'vxlan' => (vxlanMode === 'Never' ? 'ipip' : 'vxlan');

export interface IpPool extends Modes {
  readonly name: string;
  readonly cidr: string;
}

/** What runs in the cluster. */
export interface CalicoState {
  /** The IPv4 pools. calico-node creates the first one if it finds none at startup. */
  readonly pools: readonly IpPool[];
  readonly ipv6Pools: readonly IpPool[];
  /** Undefined if Calico is not installed. */
  readonly node: CalicoNode | undefined;
  /** `veth_mtu` of calico-config; `0` means detected. */
  readonly mtu: string | undefined;
  /** Whether an earlier run changed the MTU. */
  readonly hasMtuAnnotation: boolean;
  /** Whether konverge has applied the Deployment of Typha. Undefined if there is none. */
  readonly typha: 'own' | 'foreign' | undefined;
  /** Whether calico-config directs calico-node to Typha, which is deleted only after the pods have left it. */
  readonly usesTypha: boolean;
}

/** The DaemonSet calico-node. Its modes are those of the vars that were last applied. */
interface CalicoNode extends Modes {
  readonly ipv6: Modes;
  readonly image: string;
  readonly isReady: boolean;
}

/** The `typha_service_name` of a Calico without Typha. */
export const noTyphaService = 'none';

export const mtuAnnotation = 'konverge/veth-mtu';

const mode = z.string().default('Never');
const container = z.object({
  image: z.string(),
  env: z.array(z.object({ name: z.string(), value: z.string().optional() })).default([]),
});
const listSchema = z.object({ items: z.array(z.unknown()) });
const poolSchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({ cidr: z.string(), ipipMode: mode, vxlanMode: mode }),
});
const nodeSchema = z.object({
  spec: z.object({ template: z.object({ spec: z.object({ containers: z.tuple([container], z.unknown()) }) }) }),
  status: z.object({ numberReady: z.number().default(0) }).prefault({}),
});
const annotated = z.object({ annotations: z.record(z.string(), z.string()).default({}) });
const typhaSchema = z.object({ kind: z.literal('Deployment'), metadata: annotated });
const configSchema = z.object({
  metadata: annotated,
  data: z.object({ veth_mtu: z.string().optional(), typha_service_name: z.string().optional() }),
});

const paths = [
  systemObjectPath('DaemonSet', 'calico-node'),
  systemObjectPath('ConfigMap', 'calico-config'),
  systemObjectPath('Deployment', 'calico-typha'),
  '/apis/crd.projectcalico.org/v1/ippools',
];

/** Why the state could not be read. */
export interface FailedRead {
  readonly problem: string;
}

const failureMarker = 'unavailable\n';

/** Runs on a control-plane node. A failed read is a result, so the probe can share a round trip with the health check. */
export function calicoStateProbe(api: ApiServer, { mayBeDown = false } = {}): Probe<CalicoState | FailedRead> {
  const giveUp = sh`if ${checkApiUnready(api)}; then echo ${`${failureMarker}the API server is not ready`}; exit 0; fi
`;
  const script = sh`[ -f ${adminConf} ] || { echo ${`${failureMarker}${adminConf} is missing`}; exit 0; }
${defineApiGet(api)}
${mayBeDown ? giveUp : sh``}{ errors=$(api_get ${paths} 2>&1 >&3); } 3>&1 || printf %s ${failureMarker} "$errors"`;
  return {
    script: concurrentProbe(named('calico-state', script)),
    parse(out) {
      const text = out.toString('utf8');
      return text.startsWith(failureMarker) ? { problem: text.slice(failureMarker.length).trim() } : parseState(text);
    },
  };
}

/** @throws Refused if a healthy API server did not return the state, because a change could then be unsafe */
export function requireState(state: CalicoState | FailedRead): CalicoState {
  if (!('problem' in state)) return state;
  throw refused(`cannot read Calico's objects from the API server: ${state.problem.replaceAll('\n', '; ')}`, {
    fix: 'check that `kubectl -n kube-system get daemonsets,configmaps,services,ippools.crd.projectcalico.org` works on a control-plane node, then run again',
  });
}

function parseState(text: string): CalicoState {
  const objects = parseApiObjects(text).flatMap((object) => listSchema.safeParse(object).data?.items ?? [object]);
  const [typha] = selectItems(objects, typhaSchema);
  const others = objects.filter((object) => !typhaSchema.safeParse(object).success);
  const [node] = selectItems(others, nodeSchema);
  const [config] = selectItems(objects, configSchema);
  const pools = selectItems(objects, poolSchema).map(({ metadata, spec }) => ({ name: metadata.name, ...spec }));
  return {
    pools: pools.filter(({ cidr }) => familyOf(cidr) === 'IPv4'),
    ipv6Pools: pools.filter(({ cidr }) => familyOf(cidr) === 'IPv6'),
    node: node && toCalicoNode(node),
    typha: typha && (typha.metadata.annotations[digestAnnotation] === undefined ? 'foreign' : 'own'),
    // Kubespray's ConfigMap has the key only with Typha.
    usesTypha: (config?.data.typha_service_name ?? noTyphaService) !== noTyphaService,
    mtu: config?.data.veth_mtu,
    hasMtuAnnotation: config?.metadata.annotations[mtuAnnotation] !== undefined,
  };
}

const selectItems = <S extends z.ZodType<object>>(items: readonly unknown[], schema: S): readonly z.output<S>[] =>
  items.flatMap((item) => {
    const result = schema.safeParse(item);
    return result.success ? [result.data] : [];
  });

function toCalicoNode({ spec, status }: z.output<typeof nodeSchema>): CalicoNode {
  const [{ image, env }] = spec.template.spec.containers;
  const getMode = (name: string): string => env.find((entry) => entry.name === name)?.value ?? 'Never';
  return {
    image,
    isReady: status.numberReady > 0,
    ipipMode: getMode('CALICO_IPV4POOL_IPIP'),
    vxlanMode: getMode('CALICO_IPV4POOL_VXLAN'),
    ipv6: { ipipMode: 'Never', vxlanMode: getMode('CALICO_IPV6POOL_VXLAN') },
  };
}
