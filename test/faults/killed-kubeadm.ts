import { on } from '../e2e/site.ts';
import type { HostName } from '../lab/layout.ts';

/** It comes before the real one in PATH. */
const instead = '/usr/local/sbin/kubeadm';
const [ahead, past] = ['/run/deaths-ahead', '/run/deaths-past'];
const renames = 'rename,renameat,renameat2';

// The first rename is held for two seconds (strace(1), delay_exit), or nobody could hit the moment after it.
const killer = `#!/bin/sh
[ "$1" = upgrade ] && read -r when <${ahead} || exec /usr/bin/kubeadm "$@"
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
[ $code != 137 ] || { sed -i 1d ${ahead}; echo "$when" >>${past}; }
exit $code
`;

/**
 * The next upgrades of this host by kubeadm are killed (SIGKILL), one at each of these moments. A number: after so many seconds. The name
 * of a static pod: between the two renames by which its new manifest takes the place of the old one. `late`: when the last one has.
 */
export function killKubeadm(host: HostName, moments: readonly (string | number)[]): void {
  on(host, 'command -v strace || { apt-get update && apt-get install -y strace; }');
  on(host, `cat >${ahead}; : >${past}`, `${moments.join('\n')}\n`);
  on(host, `cat >${instead}; chmod 755 ${instead}`, killer);
}

/** The moments at which it did die. From now on it is left alone. */
export const deathsOfKubeadm = (host: HostName): readonly string[] =>
  on(host, `rm -f ${instead}; cat ${past}`).split('\n').filter(Boolean);
