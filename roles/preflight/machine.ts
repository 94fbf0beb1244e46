import type { Diagnostic, Facts } from '../../lib/index.ts';
import { oldestSupportedRelease } from '../../lib/internal.ts';
import type { PreflightState } from './probe.ts';
import type { PreflightVars } from './vars.ts';

/** Checks the resources, operating system, architecture and clock of the host. */
export function checkMachine(facts: Facts, state: PreflightState, vars: PreflightVars): readonly Diagnostic[] {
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
  const problems: Diagnostic[] = [];
  if (facts.cpus < cpus) problems.push({ message: `the host has ${facts.cpus} CPUs, but needs ${cpus}`, fix });
  if (facts.memory < memory)
    problems.push({ message: `the host has ${facts.memory} MiB of memory, but needs ${memory}`, fix });
  // A joined node has already used this space for images, and the kubelet manages what remains.
  for (const { path, mib } of state.joined ? [] : state.free) {
    if (mib < disk) problems.push({ message: `${path} has ${mib} MiB free, but needs ${disk}`, fix });
  }
  return problems;
}

/** The first version with `systemctl --timestamp`, which is needed to detect services that run with outdated files. */
const oldestSystemd = 247;

function checkSystem({ os, systemd }: Facts, { missing }: PreflightState): readonly Diagnostic[] {
  const minimum = oldestSupportedRelease(os);
  const problems: Diagnostic[] = [];
  if (os.major < minimum) {
    problems.push({ message: `${os.id} ${os.version} is too old`, fix: `use ${os.id} ${minimum} or later` });
  }
  if (systemd === undefined) {
    problems.push({ message: 'systemd is not running', fix: 'boot the host with systemd' });
  } else if (systemd < oldestSystemd && os.major >= minimum) {
    // Derivative distributions have their own release numbers, so the release check can miss them.
    problems.push({
      message: `${os.id} ${os.version} has systemd ${systemd}, which is too old`,
      fix: `use a release with systemd ${oldestSystemd} or later`,
    });
  }
  if (missing.length > 0) {
    problems.push({
      message: `commands not found: ${missing.join(', ')}`,
      fix: 'install iproute2 (Debian) or iproute (RHEL)',
    });
  }
  return problems;
}

/** The installing role would report a missing checksum too, but only after the host has been partly changed. */
function checkArchitecture({ arch }: Facts, { unknown }: PreflightVars): readonly Diagnostic[] {
  if (unknown[arch].length === 0) return [];
  return [
    {
      message: `no ${arch} checksum is known for ${unknown[arch].join(', ')}`,
      fix: `add the sha256 of the ${arch} file to checksums in group_vars`,
    },
  ];
}

function checkClock({ clockSkew }: Facts, vars: PreflightVars): readonly Diagnostic[] {
  const seconds = clockSkew / 1000;
  if (Math.abs(seconds) <= vars.clockSkew) return [];
  const offset = `${Math.abs(seconds).toFixed(1)} s ${seconds > 0 ? 'ahead of' : 'behind'}`;
  return [
    {
      message: `the clock is ${offset} the controller's`,
      fix: 'set the clock of the host (`date -u -s …`, or run with --tags chrony), or correct the clock of the controller',
    },
  ];
}
