import {
  badInput,
  type Context,
  command,
  type Diagnostic,
  type HostHandle,
  type Probe,
  type Resource,
  sh,
} from '../../lib/index.ts';
import { familyOf, isAtLeast, networkOfFamily, problemIf, splitNetworks } from '../../lib/internal.ts';
import { type ApiServer, apiProbe, defineKubectl } from '../api/kubectl.ts';
import { type CalicoState, encapsulationOf, type IpPool, type Modes } from './state.ts';
import type { CalicoVars } from './vars.ts';

type Settings = Pick<CalicoVars, 'encapsulation' | 'mode' | 'version' | 'podSubnet'>;
type Encapsulation = Settings['encapsulation'];

export const desiredModes = ({ encapsulation, mode }: Pick<Settings, 'encapsulation' | 'mode'>): Modes => ({
  ipipMode: encapsulation === 'ipip' ? mode : 'Never',
  vxlanMode: encapsulation === 'vxlan' ? mode : 'Never',
});

const isSameModes = (a: Modes, b: Modes): boolean => a.ipipMode === b.ipipMode && a.vxlanMode === b.vxlanMode;

const docs = 'node_modules/konverge/roles/calico/README.md';

/** Lists the reasons why these settings cannot be applied to the running Calico. `via` is a control-plane node. */
export async function checkCalicoChange(
  via: Pick<HostHandle, 'read'>,
  api: ApiServer,
  state: CalicoState,
  {
    encapsulation,
    version,
  }: { readonly encapsulation?: Encapsulation | undefined; readonly version?: string | undefined },
): Promise<readonly Diagnostic[]> {
  const isDropping = version !== undefined && dropsAdminPolicies(state, version);
  const policies = isDropping ? await via.read(adminPoliciesProbe(api)) : [];
  return [
    ...(encapsulation === undefined ? [] : checkEncapsulation(state, encapsulation)),
    ...problemIf(policies.length > 0, {
      message: `Calico ${version} no longer enforces these policies: ${policies.join(', ')}`,
      fix: 'replace them with Calico GlobalNetworkPolicy objects and delete them (Calico 3.32 also has ClusterNetworkPolicy), or set versions.calico to a 3.31 release',
    }),
  ];
}

/** Calico reads the encapsulation of a pool only when it creates it, but switches BIRD on or off at every start. */
function checkEncapsulation({ node, pools }: CalicoState, encapsulation: Encapsulation): readonly Diagnostic[] {
  if (node === undefined || encapsulationOf(node) === encapsulation) return [];
  const affected = pools.filter((pool) => encapsulationOf(pool) !== encapsulation).map(({ name }) => name);
  // A Calico that never became ready has no pool and no traffic to lose.
  const current = encapsulationOf(node);
  return problemIf(pools.length === 0 ? node.isReady : affected.length > 0, {
    message: `calico.encapsulation cannot change from ${current} to ${encapsulation} while the IP pool uses ${current}: pods on different nodes would lose their connection`,
    fix: `set calico.encapsulation back to ${current}, or migrate the pool first as ${docs} describes`,
  });
}

const runningVersion = ({ node }: CalicoState): string | undefined => /:v(\d+\.\d+\.\d+)/.exec(node?.image ?? '')?.[1];

/** Reports a newer Calico that was applied without konverge. It cannot be kept, because no host has its manifest. */
export function checkCalicoDowngrade(state: CalicoState, version: string): readonly Diagnostic[] {
  const running = runningVersion(state) ?? version;
  return problemIf(!isAtLeast(version, running), {
    message: `the cluster runs Calico ${running}, and its version is not set, so ${version} would replace it`,
    fix: `set versions.calico, or version in the role's vars, to "${running}", or to "${version}" for a downgrade`,
  });
}

/** Calico enforces AdminNetworkPolicy from 3.29 to 3.31. */
function dropsAdminPolicies(state: CalicoState, version: string): boolean {
  const running = runningVersion(state);
  return (
    running !== undefined && isAtLeast(running, '3.29') && !isAtLeast(running, '3.32') && isAtLeast(version, '3.32')
  );
}

const adminPolicyKinds = ['adminnetworkpolicies', 'baselineadminnetworkpolicies'].map(
  (plural) => `${plural}.policy.networking.k8s.io`,
);

/** Fails on any error other than a missing CRD, so that an error is not taken for an empty list. */
const listAdminPolicies = sh`for kind in ${adminPolicyKinds}; do
  crd=$(k get crd "$kind" --ignore-not-found -o name) || exit 1
  [ -z "$crd" ] || k get "$kind" -o name || exit 1
done`;

export const adminPoliciesProbe = (api: ApiServer): Probe<readonly string[]> =>
  apiProbe('admin-policies', api, listAdminPolicies, (text) => text.match(/^\S+\/\S+$/gm) ?? []);

/**
 * Changes the mode of each pool if the vars changed it. This precedes the manifest, whose environment records the
 * applied mode, so an interrupted run repeats it. A pool that was edited by hand is kept until the vars change.
 */
export async function updatePool(context: Context, api: ApiServer, state: CalicoState, vars: Settings): Promise<void> {
  for (const subnet of splitNetworks(vars.podSubnet)) {
    const change =
      familyOf(subnet) === 'IPv4'
        ? { pools: state.pools, applied: state.node, desired: desiredModes(vars), encapsulation: vars.encapsulation }
        : { pools: state.ipv6Pools, applied: state.node?.ipv6, desired: ipv6Modes(vars) };
    await updateModes(context, api, subnet, change);
  }
}

/** The pools of one IP family, and their modes in the last and in the current vars. */
interface ModeChange {
  readonly pools: readonly IpPool[];
  readonly applied: Modes | undefined;
  readonly desired: Modes;
  /** The encapsulation that the pool must already have. */
  readonly encapsulation?: Encapsulation;
}

async function updateModes(context: Context, api: ApiServer, subnet: string, change: ModeChange): Promise<void> {
  const { pools, applied, desired, encapsulation } = change;
  const pool = pools.find(({ cidr }) => cidr === subnet);
  if (pool === undefined) {
    if (pools.length === 0) return;
    const cidrs = pools.map(({ cidr }) => cidr).join(', ');
    context.note(`Calico's IP pool is ${cidrs}, not ${subnet}: changing podSubnet or calico.mode does not update it`);
    return;
  }
  if (isSameModes(pool, desired)) return;
  const canChange = encapsulation === undefined || encapsulationOf(pool) === encapsulation;
  if (applied !== undefined && !isSameModes(applied, desired) && canChange) {
    await context.ensure(poolModes(pool, desired, api));
    return;
  }
  context.note(
    `calico.encapsulation and calico.mode have no effect on the IP pool ${pool.name}, which has ipipMode ${pool.ipipMode} and vxlanMode ${pool.vxlanMode}: see ${docs}`,
  );
}

function poolModes(pool: IpPool, desired: Modes, api: ApiServer): Resource<unknown> {
  const object = `ippools.crd.projectcalico.org/${pool.name}`;
  return command(`IP pool ${pool.name}`, {
    changes: (['ipipMode', 'vxlanMode'] as const)
      .filter((field) => pool[field] !== desired[field])
      .map((field) => ({ path: field, from: pool[field], to: desired[field] })),
    unless: sh`${defineKubectl(api)}
[ "$(k get ${object} -o 'jsonpath={.spec.ipipMode} {.spec.vxlanMode}')" = ${`${desired.ipipMode} ${desired.vxlanMode}`} ]`,
    run: sh`${defineKubectl(api)}
k patch ${object} --type merge -p ${JSON.stringify({ spec: desired })}`,
  });
}

/** Describes the effects of the new manifest that its objects do not show. */
export function describeEffects(state: CalicoState, vars: Settings & Pick<CalicoVars, 'mtu'>): readonly string[] {
  return [
    ...(changesMtu(state, vars)
      ? ['the new calico.mtu applies to new pods: recreate existing pods to change theirs']
      : []),
    ...(dropsAdminPolicies(state, vars.version)
      ? [`Calico ${vars.version} ignores these CRDs; remove them with kubectl delete crd ${adminPolicyKinds.join(' ')}`]
      : []),
  ];
}

export const changesMtu = (state: CalicoState, { mtu = 0 }: Pick<CalicoVars, 'mtu'>): boolean =>
  state.mtu !== undefined && state.mtu !== String(mtu);

/** Keeps the registry of a running Calico until its version changes, because another image name restarts every pod. */
export function selectRegistry(
  { node }: CalicoState,
  { imageRegistry, formerRegistry, version }: Pick<CalicoVars, 'imageRegistry' | 'formerRegistry' | 'version'>,
): string {
  return formerRegistry !== undefined && node?.image === `${formerRegistry}/node:v${version}`
    ? formerRegistry
    : imageRegistry;
}

// https://docs.tigera.io/calico/latest/networking/ipam/ipv6

/** IPIP cannot carry IPv6, so the IPv6 pool uses VXLAN with either encapsulation. */
const ipv6Modes = ({ mode }: Pick<CalicoVars, 'mode'>): Modes => ({ ipipMode: 'Never', vxlanMode: mode });

/** Returns the variables of calico-node that enable IPv6, or none for a single-stack cluster. */
export function ipv6Environment(settings: CalicoVars): Readonly<Record<string, string>> {
  const subnet = networkOfFamily(settings.podSubnet, 'IPv6');
  if (subnet === undefined) return {};
  const { autodetection } = settings;
  return {
    IP6: 'autodetect',
    // The methods cidr= and can-reach= name IPv4 addresses.
    IP6_AUTODETECTION_METHOD: /^(skip-)?interface=/.test(autodetection) ? autodetection : 'kubernetes-internal-ip',
    FELIX_IPV6SUPPORT: 'true',
    CALICO_IPV6POOL_CIDR: subnet,
    CALICO_IPV6POOL_VXLAN: ipv6Modes(settings).vxlanMode,
    // As for IPv4: the network outside the cluster has no route to the pods.
    CALICO_IPV6POOL_NAT_OUTGOING: 'true',
  };
}

/**
 * Makes Calico's IPAM assign an address of each family. The template has unquoted placeholders, so it is not JSON.
 * @throws BadInput if it does not use Calico's IPAM
 */
export function withBothFamilies(cniTemplate: string): string {
  const ipam = /"type":\s*"calico-ipam"/;
  if (ipam.test(cniTemplate)) return cniTemplate.replace(ipam, '$&, "assign_ipv4": "true", "assign_ipv6": "true"');
  throw badInput('the Calico manifest does not use calico-ipam, so dual stack cannot be enabled in it', {
    fix: 'point source.urls to the unmodified calico.yaml or calico-typha.yaml',
  });
}
