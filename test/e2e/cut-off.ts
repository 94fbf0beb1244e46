import { spawn } from 'node:child_process';
import { sshArguments } from '../lab/identity.ts';
import type { HostName } from '../lab/layout.ts';

/** Waits on a host until kubeadm has upgraded it for so many seconds. */
const inUpgrade = (seconds: number): string =>
  `until pgrep -f "[k]ubeadm upgrade" >/dev/null; do sleep 0.5; done; sleep ${seconds}`;

/** Ends the host some seconds after kubeadm has begun there, while this process waits for a playbook. */
export function cutOffInUpgrade(host: HostName): void {
  const stop = `${process.execPath} --import tsx test/lab/cli.ts stop ${host}`;
  spawn('sh', ['-c', `ssh "$@" && exec ${stop}`, 'sh', ...sshArguments(host), inUpgrade(8)], { stdio: 'ignore' });
}

/** Ends kubeadm alone (SIGKILL), in the midst of what it does to the control plane. */
export function killKubeadmInUpgrade(host: HostName): void {
  spawn('ssh', [...sshArguments(host), `${inUpgrade(15)}; pkill -9 -x kubeadm`], { stdio: 'ignore' });
}
