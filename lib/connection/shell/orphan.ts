import { type Script, sh } from '../../script/sh.ts';

/** A disconnected shell that may still be running on the host. */
export interface Orphan {
  /** `PID STARTTIME BOOT_ID` */
  readonly id: string;
  /** If false, the shell may be applying a change and is allowed to finish. */
  readonly kill: boolean;
}

// In /proc/PID/stat the fields after the command name are state, ppid, pgrp, session, …, start time (20th); see
// proc(5).
const defineProcessHelpers = (id: string): Script => sh`
set -- ${id.split(' ')}
pid=$1 start=$2 boot=$3
field() {
  line=
  { read -r line </proc/"$1"/stat; } 2>/dev/null
  line=\${line##*) }
  wanted=$2
  set -- $line
  [ $# -ge "$wanted" ] || { value=; return; }
  shift $((wanted - 1))
  value=$1
}
is_running() {
  read -r now </proc/sys/kernel/random/boot_id
  [ "$now" = "$boot" ] || return 1
  field "$pid" 20
  [ "$value" = "$start" ] || return 1
  field "$pid" 1
  [ "$value" != Z ]
}`;

/** Stops each process to be killed and adds it to `pids`, until a full scan of /proc finds no new one. */
const collectProcesses: Script = sh`
pids=" $pid "
grew=yes
while [ -n "$grew" ]; do
  grew=
  for stat in /proc/[0-9]*/stat; do
    candidate=\${stat#/proc/}
    candidate=\${candidate%/stat}
    case $pids in *" $candidate "*) continue ;; esac
    [ "$candidate" != $$ ] || continue
    line=
    { read -r line <"$stat"; } 2>/dev/null
    set -- \${line##*) }
    [ $# -ge 4 ] || continue
    case $pids in *" $2 "*) ;; *) [ "$4" = "$session" ] || continue ;; esac
    kill -STOP "$candidate" 2>/dev/null
    pids="$pids$candidate "
    grew=yes
  done
done`;

/**
 * Kills a shell, its descendants, and the other members of its session (descendants whose parent has died). All are
 * stopped first, so that none can fork during the scan. Prints the PIDs that survive for three seconds, such as
 * processes in uninterruptible sleep.
 */
export const killScript = (id: string): Script => sh`${defineProcessHelpers(id)}
is_running || exit 0
field "$pid" 2; parent=$value
field "$parent" 2; grandparent=$value
field "$pid" 4; session=$value
[ "$session" -gt 1 ] && case " $pid $parent $grandparent " in *" $session "*) ;; *) session=-1 ;; esac
kill -STOP "$pid"
${collectProcesses}
kill -KILL $pids 2>/dev/null
tries=30
while [ "$tries" -gt 0 ]; do
  survivors=
  for candidate in $pids; do
    field "$candidate" 1
    case $value in ''|Z|X) ;; *) survivors="$survivors $candidate" ;; esac
  done
  [ -n "$survivors" ] || exit 0
  tries=$((tries - 1))
  sleep 0.1
done
echo "$survivors"
exit 1`;

/** Waits for a shell to exit. Exits with 1 if it is still running after `seconds`. */
export const waitScript = (id: string, seconds: number): Script => sh`${defineProcessHelpers(id)}
tries=${Math.ceil(seconds * 5)}
while is_running; do
  [ "$tries" -gt 0 ] || exit 1
  tries=$((tries - 1))
  sleep 0.2
done`;
