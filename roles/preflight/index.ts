import { withPreflightPorts } from '../../compat/ports.ts';
import { checkSubnetsUnchanged } from '../../kube/network/subnets.ts';
import { type Context, defineRole } from '../../lib/index.ts';
import { assertNoProblems, isDualStack, networkOfFamily, nthAddress } from '../../lib/internal.ts';
import {
  checkIdentity,
  checkNodeName,
  checkNodeVersion,
  checkSameEndpoint,
  findDuplicateHostnames,
  type OtherHost,
} from './identity.ts';
import { checkNewHost } from './install-checks.ts';
import { describeSmallMtu, findDevice, type InstallQuery } from './install-probe.ts';
import { checkMachine } from './machine.ts';
import { checkAddress, checkIpv6Address, checkOverlap, checkProxy, checkVip } from './network.ts';
import { checkPorts } from './ports.ts';
import { preflightProbe } from './probe.ts';
import { checkAuditLogSpace, listDirectories } from './storage.ts';
import { type PreflightVars, preflightVars } from './vars.ts';

/** Checks that a host can safely join the cluster, and reports all problems at once. It changes nothing. */
export const preflight = defineRole({
  name: 'preflight',
  vars: preflightVars.overwrite(withPreflightPorts),
  async run(context, vars) {
    const { host, facts, note } = context;
    const vip = vars.controlPlane ? vars.vip : undefined;
    const state = await context.read(
      preflightProbe(vip, buildQuery(context, vars), vars.requirements.auditLog?.directory),
    );
    const all = (await context.factsOfAll()).filter(({ name }) => name !== host.name);
    const others = all.filter((other): other is OtherHost => other.facts !== undefined);
    const unreachable = all.filter((other) => other.facts === undefined).map(({ name }) => name);
    const allReachable = unreachable.length === 0;
    const hosts = [facts, ...others.map((other) => other.facts)];

    const newHost = checkNewHost(facts, state, vars);
    const auditLog = checkAuditLogSpace(state.report, vars.requirements.auditLog);
    for (const text of [...newHost.notes, ...auditLog.notes, ...describeSmallMtu(state.report, vars.requirements)])
      note(text);
    if (state.swaps.length > 0 && !vars.keepsSwap)
      note(`swap is active (${state.swaps.join(', ')}); role swap will disable it`);
    const duplicates = findDuplicateHostnames(facts, others);
    if (duplicates.length > 0)
      note(`the hostname ${facts.hostname} is also used by ${duplicates.join(', ')}; role hostname will change it`);
    if (!allReachable) note(`not compared with unreachable hosts: ${unreachable.join(', ')}`);

    assertNoProblems([
      ...checkMachine(facts, state, vars),
      ...checkNodeName(host, state),
      ...checkNodeVersion(state, vars.version),
      ...checkAddress(host, facts, vars),
      ...checkIpv6Address(host, facts, vars),
      ...checkSubnetsUnchanged(state.report, vars),
      ...checkOverlap('podSubnet', vars.podSubnet, state),
      ...checkOverlap('serviceSubnet', vars.serviceSubnet, state),
      ...checkProxy(context.inventory, state, vars),
      ...checkPorts(state, vars),
      ...checkSameEndpoint(state.report, vars.endpoint),
      ...newHost.problems,
      ...auditLog.problems,
      ...checkIdentity(host, facts, others),
      // An unreachable host may be the one that holds the VIP.
      ...(allReachable ? await checkVip(context, vip, { answers: state.vipAnswers, hosts }) : []),
    ]);
  },
});

function buildQuery({ host, facts }: Context, vars: PreflightVars): InstallQuery {
  const { modules, tunnelModule } = vars.requirements;
  return {
    ...vars.requirements,
    node: vars.node,
    directories: listDirectories(facts, vars).map(({ path }) => path),
    // A container cannot tell which modules its host can load on demand.
    modules: tunnelModule === undefined || facts.container !== undefined ? modules : [...modules, tunnelModule],
    serviceAddress: nthAddress(networkOfFamily(vars.serviceSubnet, 'IPv4') ?? '', 1),
    ipv6: isDualStack(vars.podSubnet),
    device: findDevice(facts, host.address),
  };
}

export {
  /** @deprecated Use `Diagnostic` from 'konverge'. */ type Complaint,
  /** @deprecated Internal. */ refuse,
} from '../../compat/preflight.ts';
export { preflightSettings, preflightVars } from './vars.ts';
