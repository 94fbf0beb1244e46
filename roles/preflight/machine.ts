import type { Diagnostic, Facts } from '../../lib/index.ts';
import { formatCount, oldestSupportedRelease, problemIf } from '../../lib/internal.ts';
import type { PreflightState } from './probe.ts';
import { checkReservations } from './reservations.ts';
import type { Results } from './results.ts';
import { listDirectories } from './storage.ts';
import type { PreflightVars } from './vars.ts';

/** Checks the resources, operating system, architecture and clock of the host. */
export function checkMachine(facts: Facts, state: PreflightState, vars: PreflightVars): Results {
  return {
    resources: [...checkResources(facts, state, vars), ...checkReservations(facts, state.report, vars.requirements)],
    system: checkSystem(facts, state),
    architecture: checkArchitecture(facts, vars),
    clock: checkClock(facts, vars),
  };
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
