import { spawn } from 'node:child_process';
import { sshArguments } from '../lab/identity.ts';
import type { HostName } from '../lab/layout.ts';

const waitForRestart = 'until [ -e /etc/kubernetes/kube-scheduler.yaml.before ]; do sleep 0.5; done; sleep 5';

/** Stops the host while an upgrade restarts its static pods. Uses a child process, because running a playbook blocks this one. */
export function powerOffDuringUpgrade(host: HostName): void {
  const stop = `${process.execPath} --import tsx test/lab/cli.ts stop ${host}`;
  spawn('sh', ['-c', `ssh "$@" && exec ${stop}`, 'sh', ...sshArguments(host), waitForRestart], { stdio: 'ignore' });
}
