import { z } from 'zod';
import { fileExistsProbe } from '../../kube/api/record.ts';
import {
  renewalProgram,
  renewalTimer,
  renewalTimerAbsent,
  signerProgram,
  signerTimer,
  signerTimerAbsent,
} from '../../kube/certificates/timer.ts';
import { certificatesSettings, renewalSchedule } from '../../kube/certificates/vars.ts';
import { controlPlaneTarget, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { cappedRenewBelow, certificateDays, minRenewBelow } from '../../kube/etcd/external/vars.ts';
import { clusterShape, externalEtcdSchema } from '../../kube/kubeadm/settings.ts';
import { type Context, defineRole, file, pkg, sh, timer } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { kubeconfig } from '../kubeconfig/index.ts';
import { type EtcdRenewal, signerScript } from './etcd.ts';
import { memberRenewalScript, renewalScript } from './script.ts';

const certificateScheduleVars = z.strictObject({
  schedule: renewalSchedule,
  days: certificatesSettings.shape.days,
  users: kubeconfig.schema.shape.users,
  externalEtcd: externalEtcdSchema.optional().describe('set if etcd is external'),
  managedEtcd: z
    .strictObject({ group: z.string().default('etcd').describe('inventory group of the etcd hosts'), certificateDays })
    .optional()
    .describe('set if the role etcd runs that etcd; otherwise its certificates are not renewed'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

type ScheduleVars = z.output<typeof certificateScheduleVars>;

/**
 * Installs a systemd timer that renews the certificates of this control-plane node or etcd host, and restarts the
 * components that must load them. Removes the timer if `schedule` is not set.
 */
export const certificateSchedule = defineRole({
  name: 'certificate-schedule',
  vars: certificateScheduleVars,
  async run(context, vars) {
    const etcdRenewal = planEtcdRenewal(context, vars);
    await ensureRenewalTimer(context, vars, etcdRenewal);
    if (etcdRenewal?.isMember) await ensureSignerTimer(context, vars, etcdRenewal);
  },
});

function planEtcdRenewal({ host }: Context, vars: ScheduleVars): EtcdRenewal | undefined {
  const { managedEtcd, externalEtcd, controlPlaneGroup, days } = vars;
  if (managedEtcd === undefined) return undefined;
  return {
    host,
    isMember: host.groups.includes(managedEtcd.group),
    client: host.groups.includes(controlPlaneGroup) ? externalEtcd : undefined,
    certificateDays: managedEtcd.certificateDays,
    renewBelow: cappedRenewBelow({ ...managedEtcd, renewBelow: Math.max(minRenewBelow, days) }),
  };
}

async function ensureRenewalTimer(context: Context, vars: ScheduleVars, etcdRenewal?: EtcdRenewal): Promise<void> {
  const { host, ensure, read } = context;
  if (vars.schedule === undefined) {
    if (await read(fileExistsProbe(renewalProgram))) await ensure(...renewalTimerAbsent());
    return;
  }
  const input = { ...vars, api: controlPlaneTarget(context, vars), etcd: { external: vars.externalEtcd }, etcdRenewal };
  const isOnlyMember = etcdRenewal?.isMember && !host.groups.includes(vars.controlPlaneGroup);
  const program = isOnlyMember ? memberRenewalScript(etcdRenewal) : renewalScript(input);
  await ensure(
    pkg('openssl'),
    file(renewalProgram, { ...rootFile, content: program.text, mode: 0o700 }),
    timer(renewalTimer, {
      onCalendar: vars.schedule,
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
  if (vars.schedule === undefined || clients.length === 0) {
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
