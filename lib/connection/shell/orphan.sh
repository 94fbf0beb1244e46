# shellcheck shell=sh disable=SC2086,SC3013
# Ends another shell of konverge, for orphan.ts. Call select_shell first, and run the functions in a subshell.

# select_shell PID STARTTIME BOOT_ID
select_shell() {
  pid=$1 start=$2 boot=$3
}

# field PID NUMBER
# Sets $value to a field of /proc/PID/stat. Those after the command name are state, ppid, pgrp, session, and as the
# 20th the start time; see proc(5).
field() {
  line=
  { read -r line </proc/"$1"/stat; } 2>/dev/null
  wanted=$2
  set -- ${line##*) }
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
}

# Stops each process to be killed and adds it to $pids, until a full scan of /proc finds no new one.
collect_processes() {
  pids=" $pid "
  grew=yes
  while [ -n "$grew" ]; do
    grew=
    for stat in /proc/[0-9]*/stat; do
      candidate=${stat#/proc/}
      candidate=${candidate%/stat}
      case $pids in *" $candidate "*) continue ;; esac
      [ "$candidate" != $$ ] || continue
      line=
      { read -r line <"$stat"; } 2>/dev/null
      set -- ${line##*) }
      [ $# -ge 4 ] || continue
      case $pids in *" $2 "*) ;; *) [ "$4" = "$session" ] || continue ;; esac
      kill -STOP "$candidate" 2>/dev/null
      pids="$pids$candidate "
      grew=yes
    done
  done
}

# Waits for the processes in $pids. Fails and prints those that survive for three seconds, as in uninterruptible sleep.
wait_for_exit() {
  tries=60
  while [ "$tries" -gt 0 ]; do
    survivors=
    for candidate in $pids; do
      field "$candidate" 1
      case $value in '' | Z | X) ;; *) survivors="$survivors $candidate" ;; esac
    done
    [ -n "$survivors" ] || return 0
    tries=$((tries - 1))
    sleep 0.05
  done
  echo "$survivors"
  return 1
}

# Kills the shell, its descendants, and the other members of its session (descendants whose parent has died). All are
# stopped first, so that none can fork during the scan.
kill_all() {
  is_running || return 0
  field "$pid" 2; parent=$value
  field "$parent" 2; grandparent=$value
  field "$pid" 4; session=$value
  [ "$session" -gt 1 ] && case " $pid $parent $grandparent " in *" $session "*) ;; *) session=-1 ;; esac
  kill -STOP "$pid"
  collect_processes
  kill -KILL $pids 2>/dev/null
  wait_for_exit
}

# Sets $job to `none`, `running`, or `receiving` if the job waits for streamed input. A job is a child with the shell's
# stdin, which a background process does not have. A shell that cannot be inspected counts as running one.
read_job() {
  job=running
  field "$pid" 1
  [ "$value" = S ] && [ -e "/proc/$pid/fd/0" ] || return 0
  job=none
  for process in /proc/[0-9]*; do
    [ "$process/fd/0" -ef "/proc/$pid/fd/0" ] || continue
    field "${process#/proc/}" 2
    [ "$value" != "$pid" ] || job=running
    # See withStreamedInput in frame.ts. sudo could have such a descriptor too, but is another program.
    if [ "$process/fd/4" -ef "/proc/$pid/fd/0" ] && [ "$process/exe" -ef "/proc/$pid/exe" ]; then
      job=receiving
      return
    fi
  done
}

# Reads the shell's output with the processes in $readers. sshd stops reading it once the client's window is full.
discard_output() {
  readers=
  for stream in "/proc/$pid/fd/1" "/proc/$pid/fd/2"; do
    [ -p "$stream" ] || continue
    cat "$stream" >/dev/null 2>&1 &
    readers="$readers $!"
  done
}

# end_after_job TRIES
# Ends the shell once it has no job, and fails if it still has one after TRIES pauses of 0.2 s. Until sshd notices a lost
# connection, which can take hours, the shell would wait for input and keep the host's lock.
end_after_job() {
  is_running || return 0
  pauses=$1
  discard_output
  while read_job && is_running && [ "$job" = running ] && [ "$pauses" -gt 0 ]; do
    pauses=$((pauses - 1))
    sleep 0.2
  done
  is_running || return 0
  [ -z "$readers" ] || kill $readers 2>/dev/null
  case $job in
  # The input will never be complete. A closed connection kills such a job too.
  receiving) kill_all ;;
  # Background processes of earlier jobs keep running.
  none) pids=$pid; kill -KILL "$pid" 2>/dev/null; wait_for_exit ;;
  *) return 1 ;;
  esac
}
