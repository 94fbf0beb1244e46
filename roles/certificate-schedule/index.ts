import { z } from 'zod';
import { fileExistsProbe } from '../../kube/api/record.ts';
import {
  approverProgram,
  approverTimer,
  approverTimerAbsent,
  renewalProgram,
  renewalTimer,
  renewalTimerAbsent,
  signerProgram,
  signerTimer,
  signerTimerAbsent,
} from '../../kube/certificates/timer.ts';
import { timerObstaclesProbe } from '../../kube/certificates/timer-obstacle.ts';
import { certificatesSettings, lateRenewalDays, renewalSchedule } from '../../kube/certificates/vars.ts';
import { controlPlaneTarget, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { cappedRenewBelow, certificateDays, minRenewBelow } from '../../kube/etcd/external/vars.ts';
import { clusterShape, defaultCertificateDays, externalEtcdSchema } from '../../kube/kubeadm/settings.ts';
import { approverScript } from '../../kube/kubelet/serving-approver.ts';
import { type AnyResource, type Context, defineRole, file, pkg, type Script, sh, timer } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { kubeconfig } from '../kubeconfig/index.ts';
import { type EtcdRenewal, signerScript } from './etcd.ts';
import { memberRenewalScript, renewalScript } from './script.ts';

const certificateScheduleVars = z.strictObject({
  schedule: renewalSchedule,
  days: certificatesSettings.shape.days,
  certificateValidityDays: clusterShape.certificateValidityDays,
  servingNodes: z
    .array(z.strictObject({ name: z.string(), address: z.string(), ipv6Address: z.string().optional() }))
    .optional()
    .describe('nodes whose requests for a kubelet serving certificate are approved, each for its own name and address'),
  usesBundle: z.boolean().optional().describe('without a schedule, use only an openssl that the host already has'),
  onlyUpdate: z.boolean().optional().describe('change nothing on a host that has none of the timers'),
  users: kubeconfig.schema.shape.users,
  externalEtcd: externalEtcdSchema.optional().describe('set if etcd is external'),
  managedEtcd: z
    .strictObject({ group: z.string().default('etcd').describe('inventory group of the etcd hosts'), certificateDays })
    .optional()
    .describe('set if the role etcd runs that etcd; otherwise its certificates are not renewed'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
  endpointMode: clusterShape.endpointMode,
});

type ScheduleVars = z.output<typeof certificateScheduleVars>;

/**
 * Installs a systemd timer that renews the certificates of this control-plane node or etcd host, and restarts the
 * components that must load them. With `schedule: 'never'`, it removes the timers.
 */
export const certificateSchedule = defineRole({
  name: 'certificate-schedule',
  vars: certificateScheduleVars,
  async run(context, vars) {
    if (vars.onlyUpdate === true && !(await hasAnyTimer(context))) return;

    const etcdRenewal = planEtcdRenewal(context, vars);
    await ensureRenewalTimer(context, vars, etcdRenewal);
    if (etcdRenewal?.isMember) await ensureSignerTimer(context, vars, etcdRenewal);
    if (context.host.groups.includes(vars.controlPlaneGroup)) await ensureApproverTimer(context, vars);
  },
});

async function hasAnyTimer({ read }: Context): Promise<boolean> {
  const programs = [renewalProgram, signerProgram, approverProgram];
  return (await Promise.all(programs.map((program) => read(fileExistsProbe(program))))).includes(true);
}

function planEtcdRenewal({ host }: Context, vars: ScheduleVars): EtcdRenewal | undefined {
  const { managedEtcd, externalEtcd, controlPlaneGroup, schedule, days } = vars;
  if (managedEtcd === undefined) return undefined;
  const renewBelow = schedule === undefined ? minRenewBelow : Math.max(minRenewBelow, days);
  return {
    host,
    isMember: host.groups.includes(managedEtcd.group),
    client: host.groups.includes(controlPlaneGroup) ? externalEtcd : undefined,
    certificateDays: managedEtcd.certificateDays,
    renewBelow: cappedRenewBelow({ ...managedEtcd, renewBelow }),
  };
}

function buildProgram(context: Context, vars: ScheduleVars, etcdRenewal: EtcdRenewal | undefined): Script {
  const { host, inventory } = context;
  const { controlPlaneGroup, certificateValidityDays: lifetime = defaultCertificateDays } = vars;
  if (etcdRenewal?.isMember && !host.groups.includes(controlPlaneGroup)) return memberRenewalScript(etcdRenewal);

  const isDefault = vars.schedule === undefined;
  return renewalScript({
    ...vars,
    days: isDefault ? lateRenewalDays(lifetime) : vars.days,
    lateLifetime: isDefault ? lifetime : undefined,
    api: controlPlaneTarget(context, vars),
    hasFailover: vars.endpointMode === 'node-local' && listControlPlanes(inventory, controlPlaneGroup).length > 1,
    etcd: { external: vars.externalEtcd },
    etcdRenewal,
  });
}

/** A bundle has the package only if it was created with a schedule. */
function opensslInstalled({ schedule, usesBundle }: ScheduleVars): AnyResource | undefined {
  if (schedule !== undefined) return pkg('openssl');
  return usesBundle === true ? undefined : pkg('openssl', { markManual: false });
}

/** The default applies only where the timer can renew the certificates, and restart all that uses them. */
async function needsRenewalTimer({ host, read }: Context, vars: ScheduleVars): Promise<boolean> {
  if (vars.schedule !== undefined) return vars.schedule !== 'never';
  if (!host.groups.includes(vars.controlPlaneGroup)) return true;
  return (await read(timerObstaclesProbe)).every(({ kind }) => kind === 'no-openssl' && vars.usesBundle !== true);
}

async function ensureRenewalTimer(context: Context, vars: ScheduleVars, etcdRenewal?: EtcdRenewal): Promise<void> {
  const { host, ensure, read } = context;
  if (!(await needsRenewalTimer(context, vars))) {
    if (await read(fileExistsProbe(renewalProgram))) await ensure(...renewalTimerAbsent());
    return;
  }
  const program = buildProgram(context, vars, etcdRenewal);
  await ensure(
    opensslInstalled(vars),
    file(renewalProgram, { ...rootFile, content: program.text, mode: 0o700 }),
    timer(renewalTimer, {
      onCalendar: vars.schedule ?? 'daily',
      randomizedDelay: 3600,
      // Without HOME, kubectl would write its cache to /.kube.
      env: { HOME: '/root', KONVERGE_PATIENCE: String(host.timeoutMultiplier ?? 1) },
      run: sh`exec ${renewalProgram}`,
    }),
  );
}

/** Only control-plane nodes that are not etcd hosts need it. */
async function ensureSignerTimer(context: Context, vars: ScheduleVars, etcdRenewal: EtcdRenewal): Promise<void> {
  const { host, inventory, ensure, read } = context;
  const clients = listControlPlanes(inventory, vars.controlPlaneGroup)
    .filter(({ groups }) => !groups.some((group) => group === vars.managedEtcd?.group))
    .map(({ name }) => name);
  if (vars.schedule === 'never' || clients.length === 0) {
    if (await read(fileExistsProbe(signerProgram))) await ensure(...signerTimerAbsent());
    return;
  }
  await ensure(
    file(signerProgram, {
      ...rootFile,
      content: signerScript(host.address, clients, etcdRenewal.certificateDays).text,
      mode: 0o700,
    }),
    // A node waits 30 minutes for its answer.
    timer(signerTimer, { onCalendar: '*:0/10', randomizedDelay: 300, run: sh`exec ${signerProgram}` }),
  );
}

/** A kubelet waits 15 minutes for each request, and `status` warns of one after ten. */
async function ensureApproverTimer(context: Context, vars: ScheduleVars): Promise<void> {
  const { ensure, read } = context;
  const { schedule, servingNodes = [] } = vars;
  if (schedule === 'never' || servingNodes.length === 0) {
    if (await read(fileExistsProbe(approverProgram))) await ensure(...approverTimerAbsent());
    return;
  }
  const program = approverScript(servingNodes, controlPlaneTarget(context, vars));
  await ensure(
    opensslInstalled(vars),
    file(approverProgram, { ...rootFile, content: program.text, mode: 0o700 }),
    timer(approverTimer, {
      onCalendar: '*:0/5',
      randomizedDelay: 120,
      env: { HOME: '/root' },
      run: sh`exec ${approverProgram}`,
    }),
  );
}
