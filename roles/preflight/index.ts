import { extraModulesPackage, needsExtraModules } from '../../kube/host/extra-modules.ts';
import { noteShutdownLimit } from '../../kube/kubelet/shutdown-limit.ts';
import { checkSubnetsUnchanged } from '../../kube/network/subnets.ts';
import { type Context, defineRole } from '../../lib/index.ts';
import { assertNoProblems, isDualStack, networkOfFamily, nthAddress } from '../../lib/internal.ts';
import { checkEviction } from './eviction.ts';
import { describeAppArmor, describeFapolicyd } from './host-notes.ts';
import { checkIdentity, checkNodeName, checkNodeVersion, checkSameEndpoint, type OtherHost } from './identity.ts';
import { checkNewHost } from './install-checks.ts';
import { checkMtu, findDevice, type InstallQuery } from './install-probe.ts';
import { checkMachine } from './machine.ts';
import { checkAddress, checkIpv6Address, checkOverlap, checkVip, describeIpvsLeftovers } from './network.ts';
import { describeOtherFirewall } from './other-firewall.ts';
import { checkPorts } from './ports.ts';
import { preflightProbe } from './probe.ts';
import { checkProtections } from './protections.ts';
import { checkProxy } from './proxy.ts';
import { usableRepository } from './repository.ts';
import { applyIgnore, type Results } from './results.ts';
import { checkAuditLogSpace, listDirectories } from './storage.ts';
import { type PreflightVars, preflightVars } from './vars.ts';

/** Checks that a host can safely join the cluster, and reports all problems at once. It changes nothing. */
export const preflight = defineRole({
  name: 'preflight',
  vars: preflightVars,
  async run(context, vars) {
    const { host, facts } = context;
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
    const eviction = checkEviction(state.report, state.joined, vars.requirements);
    const overlaps = (['podSubnet', 'serviceSubnet'] as const).flatMap((name) => checkOverlap(name, vars[name], state));
    const identity = checkIdentity(host, facts, others);
    const mtu = checkMtu(state.report, vars.requirements, all.length > 0);
    const ports = checkPorts(state, vars);
    const proxy = checkProxy(context.inventory, state, vars);
    noteAll(context, {
      'audit-log-space': auditLog.notes,
      'eviction-threshold': eviction.notes,
      'small-mtu': mtu.notes,
      'hosts-not-compared': !allReachable && [`not compared with unreachable hosts: ${unreachable.join(', ')}`],
      // A joined node runs with these already, and the subnets of its cluster cannot change.
      'subnet-overlap': state.joined && overlaps.map(({ message }) => message),
      'duplicate-identity': state.joined && identity.map(({ message }) => message),
      'port-in-use': ports.notes,
      'no-proxy-incomplete': proxy.notes,
      'ipvs-leftovers': describeIpvsLeftovers(state, vars),
      'other-firewall': describeOtherFirewall(state.report),
      'apparmor-exec-signals': describeAppArmor(facts, state.report, vars.requirements.containerd),
      fapolicyd: describeFapolicyd(state.report),
    });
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
      eviction: eviction.problems,
      mtu: mtu.problems,
      identity: state.joined ? [] : identity,
      // An unreachable host may be the one that holds the VIP.
      vip: allReachable ? await checkVip(context, vip, { answers: state.vipAnswers, hosts }) : [],
    };
    const { problems, notes } = applyIgnore(results, vars.ignore);
    noteAll(context, { 'preflight-ignored': notes });
    assertNoProblems([
      ...checkSubnetsUnchanged(state.report, vars),
      ...checkProtections(state.report, vars.requirements),
      ...problems,
    ]);
  },
});

function noteAll({ note }: Context, textsById: Readonly<Record<string, readonly string[] | false>>): void {
  for (const [id, texts] of Object.entries(textsById)) for (const text of texts || []) note(text, { id });
}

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
    modulesPackage: vars.node && needsExtraModules(facts) ? extraModulesPackage(facts.kernel)?.name : undefined,
  };
}
