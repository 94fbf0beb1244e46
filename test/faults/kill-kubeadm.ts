import { ssh } from '../e2e/site.ts';
import type { ContainerName } from '../lab/layout.ts';

/** Precedes the real kubeadm in PATH. */
const wrapperPath = '/usr/local/sbin/kubeadm';
const [pendingFile, doneFile] = ['/run/kills-pending', '/run/kills-done'];
const renames = 'rename,renameat,renameat2';

// strace(1) delays the first rename by two seconds (delay_exit), so that the kill can land right after it.
const wrapper = `#!/bin/sh
[ "$1" = upgrade ] && [ "$3" != phase ] && read -r when <${pendingFile} || exec /usr/bin/kubeadm "$@"
case $when in
  [0-9]*) timeout --foreground -s KILL "$when" /usr/bin/kubeadm "$@"; code=$? ;;
  late)
    : >/run/begun
    /usr/bin/kubeadm "$@" &
    while [ ! /etc/kubernetes/manifests/kube-scheduler.yaml -nt /run/begun ] && kill -0 $!; do sleep 0.1; done
    kill -9 $!
    wait $!; code=$? ;;
  *)
    manifest=/etc/kubernetes/manifests/$when.yaml
    strace -f --seccomp-bpf -qq -o /dev/null -P "$manifest" -e trace=${renames} -e inject=${renames}:delay_exit=2000000 /usr/bin/kubeadm "$@" &
    while [ -e "$manifest" ] && kill -0 $!; do sleep 0.1; done
    pkill -9 -P $!
    wait $!; code=$?
    [ ! -e "$manifest" ] || when="too late for $when" ;;
esac
[ $code != 137 ] || { sed -i 1d ${pendingFile}; echo "$when" >>${doneFile}; }
exit $code
`;

/**
 * Kills the next runs of `kubeadm upgrade` on this host, one for each trigger. A number is a delay in seconds. The name of
 * a static pod means between the two renames that replace its manifest. `late` means after the last manifest is replaced.
 * kubeadm replaces manifests only in an upgrade to a version before 1.32.
 */
export function killKubeadm(host: ContainerName, triggers: readonly (string | number)[]): void {
  ssh(host, 'command -v strace || { apt-get update && apt-get install -y strace; }');
  ssh(host, `cat >${pendingFile}; : >${doneFile}`, `${triggers.join('\n')}\n`);
  ssh(host, `cat >${wrapperPath}; chmod 755 ${wrapperPath}`, wrapper);
}

/** Removes the wrapper, and returns the triggers at which kubeadm was killed. */
export const collectKubeadmKills = (host: ContainerName): readonly string[] =>
  ssh(host, `rm -f ${wrapperPath}; cat ${doneFile}`).split('\n').filter(Boolean);
