import { type ZodType, z } from 'zod';
import { deprecated, deprecatedVar } from '../lib/core/deprecation.ts';
import { calicoPorts } from './calico/network.ts';
import { definePort, type Port, requiredPorts } from './ports.ts';

// The roles preflight and firewalld once derived their ports from these vars; now they take `ports`.

function notePortVars(role: string): readonly [string, string] {
  const more = role === 'firewalld' ? ' and nodeNetwork' : '';
  return [
    `describing the host to role ${role} (etcd, calico, typha, loadBalancerPort ...)`,
    `give ports${more} instead, or write ${role}.for(roleVars(group).${role})`,
  ];
}

const legacyVar = <S extends ZodType>(role: string, schema: S) =>
  deprecatedVar(schema, ...notePortVars(role)).optional();

const portVars = (role: string) => ({
  etcd: legacyVar(role, z.boolean()),
  loadBalancerPort: legacyVar(role, z.int().min(1).max(65_535)),
  calico: legacyVar(role, z.enum(['ipip', 'vxlan', 'none'])),
  typha: legacyVar(role, z.boolean()),
});

export const legacyPreflightVars = portVars('preflight');

export const legacyFirewalldVars = {
  ...portVars('firewalld'),
  controlPlane: legacyVar('firewalld', z.boolean()),
  node: legacyVar('firewalld', z.boolean()),
  nodePorts: legacyVar('firewalld', z.boolean()),
  timeServer: legacyVar('firewalld', z.boolean()),
  serviceSubnet: legacyVar('firewalld', z.string()),
};

type LegacyVars = z.output<z.ZodObject<typeof legacyFirewalldVars>>;
type WithPorts = LegacyVars & { readonly ports: readonly Port[] };

const usesAny = (vars: object, shape: object): boolean =>
  Object.entries(vars).some(([name, value]) => name in shape && value !== undefined);

function legacyPorts(vars: LegacyVars, defaults: Required<Pick<LegacyVars, 'calico' | 'typha'>>): readonly Port[] {
  const { controlPlane = false, node = true, etcd = controlPlane, loadBalancerPort = 8443, nodePorts = true } = vars;
  const { calico = defaults.calico, typha = defaults.typha } = vars;
  const hasCalico = calico === 'ipip' || calico === 'vxlan';
  const network = hasCalico ? calicoPorts({ encapsulation: calico, variant: typha ? 'typha' : 'plain' }) : [];
  const balancer = { port: loadBalancerPort, livenessPort: 8404 };
  const ports = requiredPorts({ controlPlane, node, etcd, apiPort: 6443, balancer, nodePorts: '30000-32767', network });
  return [
    ...ports.filter(({ owner }) => nodePorts || owner !== 'NodePorts'),
    ...(vars.timeServer === true ? [definePort('123/udp', 'chronyd', 'anyone')] : []),
  ];
}

export function withPreflightPorts<T extends WithPorts>(vars: T): T {
  if (!usesAny(vars, legacyPreflightVars)) return vars;
  return { ...vars, ports: [...vars.ports, ...legacyPorts(vars, { calico: 'none', typha: false })] };
}

interface FirewallVars extends WithPorts {
  readonly mode?: string | undefined;
  readonly nodeNetwork?: string | undefined;
  readonly podSubnet?: string | undefined;
}

/** Whether the call has the older form. `{ mode: 'rules', podSubnet }` alone was a complete call for a worker. */
export const isLegacyFirewall = (vars: FirewallVars): boolean =>
  usesAny(vars, legacyFirewalldVars) ||
  (vars.mode === 'rules' && vars.podSubnet !== undefined && vars.nodeNetwork === undefined && vars.ports.length === 0);

export function withFirewalldPorts<T extends FirewallVars>(vars: T): T {
  if (!isLegacyFirewall(vars)) return vars;
  deprecated(...notePortVars('firewalld'));
  const ports = [...vars.ports, ...legacyPorts(vars, { calico: 'ipip', typha: true })];
  // With `node` set the result is still recognised as the older form, although it now has ports.
  return { ...vars, node: vars.node ?? true, ports };
}
