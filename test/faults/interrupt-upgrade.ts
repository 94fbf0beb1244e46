import { spawn } from 'node:child_process';
import { sshArguments } from '../lab/identity.ts';
import type { HostName } from '../lab/layout.ts';

/** Returns a script that waits until `kubeadm upgrade` has been running for this many seconds. */
const waitForKubeadm = (seconds: number): string =>
  `until pgrep -f "[k]ubeadm upgrade" >/dev/null; do sleep 0.5; done; sleep ${seconds}`;

/** Stops the host shortly after kubeadm starts on it. Uses a child process, because running a playbook blocks this one. */
export function powerOffDuringUpgrade(host: HostName): void {
  const stop = `${process.execPath} --import tsx test/lab/cli.ts stop ${host}`;
  spawn('sh', ['-c', `ssh "$@" && exec ${stop}`, 'sh', ...sshArguments(host), waitForKubeadm(8)], { stdio: 'ignore' });
}

/** Sends SIGKILL to kubeadm while it upgrades the control plane. */
export function killKubeadmDuringUpgrade(host: HostName): void {
  spawn('ssh', [...sshArguments(host), `${waitForKubeadm(15)}; pkill -9 -x kubeadm`], { stdio: 'ignore' });
}
