import { type Script, sh } from '../../lib/index.ts';

/**
 * Defines two shell functions. `pid_of NAME` prints the oldest process of that program in the host's network namespace,
 * which leaves out the etcd or API server of a workload. `flag_of PID NAME` prints the value of a flag.
 */
export const defineProcessLookup: Script = sh`command -v pgrep >/dev/null || { echo 'pgrep is not installed' >&2; exit 1; }
pid_of() { pgrep -o --ns $$ --nslist net -f "^([^ ]*/)?$1( |\$)"; }
flag_of() {
  [ -z "$1" ] || tr '\000' '\n' <"/proc/$1/cmdline" | sed -n -e "s/^--*$2=//p" -e "/^--*$2\$/{n;p;}" | tail -n 1
}`;
