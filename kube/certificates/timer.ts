import { type AnyResource, absent, timerAbsent } from '../../lib/index.ts';

export const renewalTimer = 'konverge-certificates';

/** It is written before the timer and removed after it, so without it there is no timer. */
export const renewalProgram = `/usr/local/sbin/${renewalTimer}`;

/** Exists if Kubespray's own renewal timer is enabled. */
export const kubesprayRenewalTimer = '/etc/systemd/system/timers.target.wants/k8s-certs-renew.timer';

/** Runs on etcd hosts, and signs the client certificates of control-plane nodes that do not have etcd's CA. */
export const signerTimer = 'konverge-etcd-signer';
export const signerProgram = `/usr/local/sbin/${signerTimer}`;

/** Runs on control-plane nodes, and approves the kubelets' requests for serving certificates. */
export const approverTimer = 'konverge-kubelet-approver';
export const approverProgram = `/usr/local/sbin/${approverTimer}`;

export const approverTimerAbsent = (): readonly AnyResource[] => [timerAbsent(approverTimer), absent(approverProgram)];

export const signerTimerAbsent = (): readonly AnyResource[] => [timerAbsent(signerTimer), absent(signerProgram)];

export const renewalTimerAbsent = (): readonly AnyResource[] => [timerAbsent(renewalTimer), absent(renewalProgram)];
