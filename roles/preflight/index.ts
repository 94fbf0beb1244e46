import { withPreflightPorts } from '../../kube/deprecated-port-vars.ts';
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
import { checkAddress, checkIpv6Address, checkOverlap, checkVip, describeIpvsLeftovers } from './network.ts';
import { checkPorts } from './ports.ts';
import { preflightProbe } from './probe.ts';
import { checkProxy } from './proxy.ts';
import { usableRepository } from './repository.ts';
import { applyIgnore, type Results } from './results.ts';
import { noteShutdownLimit } from './shutdown.ts';
import { checkAuditLogSpace, listDirectories } from './storage.ts';
import { type PreflightVars, preflightVars } from './vars.ts';

/** Checks that a host can safely join the cluster, and reports all problems at once. It changes nothing. */
export const preflight = defineRole({
  name: 'preflight',
  vars: preflightVars.overwrite(withPreflightPorts),
  async run(context, vars) {
    const { host, facts, note } = context;
    await context.ensure(vars.repository !== undefined && usableRepository(vars.repository, vars.ignore));
    const vip = vars.controlPlane ? vars.vip : undefined;
    const state = await context.read(
      preflightProbe(vip, buildQuery(context, vars), vars.requirements.auditLog?.directory),
    );
    const all = (await context.factsOfAll()).filter(({ name }) => name !== host.name);
    const others = all.filter((other): other is OtherHost => other.facts !== undefined);
    const unreachable = all.filter((other) => other.facts === undefined).map(({ name }) => name);
    const allReachable = unreachable.length === 0;
    const hosts = [facts, ...others.map((other) => other.facts)];

    const auditLog = checkAuditLogSpace(state.report, vars.requirements.auditLog);
    for (const text of [...auditLog.notes, ...describeSmallMtu(state.report, vars.requirements)]) note(text);
    if (state.swaps.length > 0 && !vars.keepsSwap)
      note(`swap is active (${state.swaps.join(', ')}); role swap will disable it`);
    const duplicates = findDuplicateHostnames(facts, others);
    if (duplicates.length > 0)
      note(`the hostname ${facts.hostname} is also used by ${duplicates.join(', ')}; role hostname will change it`);
    if (!allReachable) note(`not compared with unreachable hosts: ${unreachable.join(', ')}`);

    const overlaps = (['podSubnet', 'serviceSubnet'] as const).flatMap((name) => checkOverlap(name, vars[name], state));
    const identity = checkIdentity(host, facts, others);
    const ports = checkPorts(state, vars);
    // A joined node runs with these already, and the subnets of its cluster cannot change.
    if (state.joined) for (const { message } of [...overlaps, ...identity]) note(message);
    const proxy = checkProxy(context.inventory, state, vars);
    for (const text of [...ports.notes, ...proxy.notes, ...describeIpvsLeftovers(state, vars)]) note(text);
    await noteShutdownLimit(context, vars.requirements.shutdownSeconds);

    const results: Results = {
      ...checkMachine(facts, state, vars),
      nodeName: checkNodeName(host, state),
      version: checkNodeVersion(state, vars.version),
      address: [...checkAddress(host, facts, vars), ...checkIpv6Address(host, facts, vars)],
      subnets: state.joined ? [] : overlaps,
      proxy: proxy.problems,
      ports: ports.problems,
      endpoint: checkSameEndpoint(state.report, vars.endpoint),
      ...checkNewHost(facts, state, vars),
      auditLog: auditLog.problems,
      identity: state.joined ? [] : identity,
      // An unreachable host may be the one that holds the VIP.
      vip: allReachable ? await checkVip(context, vip, { answers: state.vipAnswers, hosts }) : [],
    };
    const { problems, notes } = applyIgnore(results, vars.ignore);
    for (const text of notes) note(text);
    assertNoProblems([...checkSubnetsUnchanged(state.report, vars), ...problems]);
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
} from './deprecated.ts';
export { preflightSettings, preflightVars } from './vars.ts';
