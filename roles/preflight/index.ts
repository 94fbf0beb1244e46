import { withPreflightPorts } from '../../compat/ports.ts';
import { checkSubnetsUnchanged } from '../../kube/network/subnets.ts';
import { type Context, type Diagnostic, defineRole, type Facts } from '../../lib/index.ts';
import {
  assertNoProblems,
  formatCount,
  isDualStack,
  networkOfFamily,
  nthAddress,
  oldestSupportedRelease,
  problemIf,
} from '../../lib/internal.ts';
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
import { checkAddress, checkIpv6Address, checkOverlap, checkPorts, checkProxy, checkVip } from './network.ts';
import { type PreflightState, preflightProbe } from './probe.ts';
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

/** Checks the resources, operating system, architecture and clock of the host. */
function checkMachine(facts: Facts, state: PreflightState, vars: PreflightVars): readonly Diagnostic[] {
  return [
    ...checkResources(facts, state, vars),
    ...checkSystem(facts, state),
    ...checkArchitecture(facts, vars),
    ...checkClock(facts, vars),
  ];
}

function checkResources(facts: Facts, state: PreflightState, vars: PreflightVars): readonly Diagnostic[] {
  const { cpus, memory, disk } = vars.controlPlane ? vars.minimum : vars.workerMinimum;
  const fix = `add resources to the host, or lower preflight.${vars.controlPlane ? 'minimum' : 'workerMinimum'}`;
  const directories = listDirectories(facts, vars);
  const needed = (path: string): number => directories.find((directory) => directory.path === path)?.mib ?? disk;
  // A joined node has already used this space for images, and the kubelet manages what remains.
  const lowOnSpace = state.joined ? [] : state.free.filter(({ path, mib }) => mib < needed(path));
  return [
    ...problemIf(facts.cpus < cpus, {
      message: `the host has ${formatCount(facts.cpus, 'CPU')}, but needs ${cpus}`,
      fix,
    }),
    ...problemIf(facts.memory < memory, {
      message: `the host has ${facts.memory} MiB of memory, but needs ${memory}`,
      fix,
    }),
    ...lowOnSpace.map(({ path, mib }) => ({ message: `${path} has ${mib} MiB free, but needs ${needed(path)}`, fix })),
  ];
}

/** The first version with `systemctl --timestamp`, which is needed to detect services that run with outdated files. */
const oldestSystemd = 247;

function checkSystem({ os, systemd }: Facts, { missing }: PreflightState): readonly Diagnostic[] {
  const minimum = oldestSupportedRelease(os);
  const release = `${os.id} ${os.version}`;
  return [
    ...problemIf(os.major < minimum, { message: `${release} is too old`, fix: `use ${os.id} ${minimum} or later` }),
    ...problemIf(systemd === undefined, { message: 'systemd is not running', fix: 'boot the host with systemd' }),
    // Derivative distributions have their own release numbers, so the release check can miss them.
    ...problemIf(systemd !== undefined && systemd < oldestSystemd && os.major >= minimum, {
      message: `${release} has systemd ${systemd}, which is too old`,
      fix: `use a release with systemd ${oldestSystemd} or later`,
    }),
    ...problemIf(missing.length > 0, {
      message: `commands not found: ${missing.join(', ')}`,
      fix: 'install iproute2 (Debian) or iproute (RHEL)',
    }),
  ];
}

/** The installing role would report a missing checksum too, but only after the host has been partly changed. */
function checkArchitecture({ arch }: Facts, { unknown }: PreflightVars): readonly Diagnostic[] {
  return problemIf(unknown[arch].length > 0, {
    message: `no ${arch} checksum is known for ${unknown[arch].join(', ')}`,
    fix: `run \`npx konverge lock\`, or choose a version that upstream publishes for ${arch}`,
  });
}

function checkClock({ clockSkew }: Facts, vars: PreflightVars): readonly Diagnostic[] {
  const seconds = clockSkew / 1000;
  const offset = `${Math.abs(seconds).toFixed(1)} s ${seconds > 0 ? 'ahead of' : 'behind'}`;
  return problemIf(Math.abs(seconds) > vars.clockSkew, {
    message: `the clock is ${offset} the controller's`,
    fix: 'set the clock of the host (`date -u -s …`, or run with --tags chrony), or correct the clock of the controller',
  });
}

export {
  /** @deprecated Use `Diagnostic` from 'konverge'. */ type Complaint,
  /** @deprecated Internal. */ refuse,
} from '../../compat/preflight.ts';
export { preflightSettings, preflightVars } from './vars.ts';
