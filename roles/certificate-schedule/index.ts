import { z } from 'zod';
import { fileExistsProbe } from '../../kube/api/record.ts';
import { renewalProgram, renewalTimer, renewalTimerAbsent } from '../../kube/certificates/timer.ts';
import { certificatesSettings, renewalSchedule } from '../../kube/certificates/vars.ts';
import { controlPlaneTarget } from '../../kube/control-plane/nodes.ts';
import { clusterShape, externalEtcdSchema } from '../../kube/kubeadm/settings.ts';
import { defineRole, file, pkg, sh, timer } from '../../lib/index.ts';
import { kubeconfigSettings } from '../kubeconfig/index.ts';
import { renewalScript } from './script.ts';

export const certificateScheduleVars = z.strictObject({
  schedule: renewalSchedule,
  days: certificatesSettings.shape.days,
  users: kubeconfigSettings.shape.users,
  externalEtcd: externalEtcdSchema.optional().describe('set if etcd is external; its certificates are not renewed'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

/**
 * Installs a systemd timer that renews the kubeadm certificates of this control-plane node and restarts the components
 * that use them. Removes the timer if `schedule` is not set.
 */
export const certificateSchedule = defineRole({
  name: 'certificate-schedule',
  vars: certificateScheduleVars,
  async run(context, vars) {
    const { ensure, read } = context;
    if (vars.schedule === undefined) {
      if (await read(fileExistsProbe(renewalProgram))) await ensure(...renewalTimerAbsent());
      return;
    }
    const input = { ...vars, api: controlPlaneTarget(context, vars), etcd: { external: vars.externalEtcd } };
    await ensure(
      pkg('openssl'),
      file(renewalProgram, { content: renewalScript(input).text, mode: 0o700 }),
      timer(renewalTimer, {
        onCalendar: vars.schedule,
        randomizedDelay: 3600,
        // Without HOME, kubectl would write its cache to /.kube.
        env: { HOME: '/root', KONVERGE_PATIENCE: String(context.host.timeoutMultiplier ?? 1) },
        run: sh`exec ${renewalProgram}`,
      }),
    );
  },
});
