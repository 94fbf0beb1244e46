import type { z } from 'zod';
import type { Facts } from '../../lib/index.ts';
import { oldestSupportedRelease } from '../../lib/internal.ts';
import type { Complaint } from './complaint.ts';
import type { PreflightState } from './probe.ts';
import type { preflightVars } from './vars.ts';

export type PreflightVars = z.output<typeof preflightVars>;

/** Whether the machine itself will do: size, system, clock. */
export function machineComplaints(facts: Facts, seen: PreflightState, vars: PreflightVars): readonly Complaint[] {
  return [
    ...sizeComplaints(facts, seen, vars),
    ...systemComplaints(facts, seen),
    ...releaseComplaints(facts, vars),
    ...clockComplaints(facts, vars),
  ];
}

function sizeComplaints(facts: Facts, seen: PreflightState, vars: PreflightVars): readonly Complaint[] {
  const { cpus, memory, disk } = vars.controlPlane ? vars.minimum : vars.workerMinimum;
  const fix = `give the machine more, or lower preflight.${vars.controlPlane ? 'minimum' : 'workerMinimum'}`;
  const complaints: Complaint[] = [];
  if (facts.cpus < cpus) complaints.push({ what: `${facts.cpus} CPUs, ${cpus} are needed`, fix });
  if (facts.memory < memory) complaints.push({ what: `${facts.memory} MiB of memory, ${memory} are needed`, fix });
  // A node has used it already, for just that: what is left is the kubelet's affair.
  for (const { path, mib } of seen.joined ? [] : seen.free) {
    if (mib < disk) complaints.push({ what: `${mib} MiB are free for ${path}, ${disk} are needed`, fix });
  }
  return complaints;
}

/** The first with `systemctl --timestamp`, by which it is told what a service runs with. */
const oldestSystemd = 247;

function systemComplaints({ os, systemd }: Facts, { missing }: PreflightState): readonly Complaint[] {
  const least = oldestSupportedRelease(os);
  const complaints: Complaint[] = [];
  if (os.major < least) {
    complaints.push({ what: `${os.id} ${os.version} is too old`, fix: `take ${os.id} ${least} or newer` });
  }
  if (systemd === undefined) {
    complaints.push({ what: 'systemd does not run here', fix: 'boot with systemd: services are its units' });
  } else if (systemd < oldestSystemd && os.major >= least) {
    // Siblings of a system count their releases in a way of their own.
    complaints.push({
      what: `${os.id} ${os.version} has systemd ${systemd}, which is too old`,
      fix: `take a release with systemd ${oldestSystemd} or later`,
    });
  }
  if (missing.length > 0) {
    complaints.push({ what: `${missing.join(', ')} missing`, fix: 'install iproute2 (Debian) or iproute (RHEL)' });
  }
  return complaints;
}

/** The role that wants the file would say so too, but on a host that is half prepared by then. */
function releaseComplaints({ arch }: Facts, { unknown }: PreflightVars): readonly Complaint[] {
  if (unknown[arch].length === 0) return [];
  return [
    {
      what: `no file for ${arch} is known of ${unknown[arch].join(', ')}`,
      fix: `add the sha256 of the ${arch} file to checksums in group_vars`,
    },
  ];
}

function clockComplaints({ clockSkew }: Facts, vars: PreflightVars): readonly Complaint[] {
  const seconds = clockSkew / 1000;
  if (Math.abs(seconds) <= vars.clockSkew) return [];
  const how = `${Math.abs(seconds).toFixed(1)} s ${seconds > 0 ? 'ahead of' : 'behind'}`;
  return [
    {
      what: `the clock is ${how} the controller's`,
      fix: 'set it once (date -u -s …, or the role chrony alone: --tags chrony), or correct the controller’s own clock',
    },
  ];
}
