# shellcheck shell=sh
# Runs the check of a wait within a time limit. The caller defines:
#   konverge_check   The check. It must redirect the output of everything that it starts.
# Times are in hundredths of a second. The check sees the variables of these functions, so their names have a prefix.

# konverge_run_limited LIMIT
# Returns 0 if the check passes, 1 if it fails, and 2 if it had to be stopped.
konverge_run_limited() {
  local konverge_timer='' konverge_job=''
  konverge_sleep "$1" </dev/null >/dev/null &
  konverge_timer=$!
  {
    konverge_check
    set -- $?
    command kill -KILL "$konverge_timer"
    [ "$1" = 0 ]
  } &
  konverge_job=$!
  if wait "$konverge_timer"; then
    konverge_kill_tree "$konverge_job"
    wait "$konverge_job"
    return 2
  fi
  wait "$konverge_job" || return 1
} 2>/dev/null

# Replaces the calling subshell. The PATH of the check need not have sleep.
konverge_sleep() {
  PATH=/usr/bin:/bin:$PATH
  exec sleep "$(($1 / 100)).$(($1 / 10 % 10))$(($1 % 10))"
}

# Stops the process and its descendants first, so that none can start another one during the search.
konverge_kill_tree() {
  local pids=" $1 " has_grown=yes stat='' line='' pid=''
  command kill -STOP "$1"
  while [ "$has_grown" ]; do
    has_grown=
    for stat in /proc/[0-9]*/stat; do
      read -r line <"$stat" || continue
      pid=${line%% *}
      # The state and the parent follow the name, which may contain spaces; see proc(5).
      line=${line##*) }
      line=${line#* }
      case $pids in
        *" $pid "*) ;;
        *" ${line%% *} "*) command kill -STOP "$pid"; pids="$pids$pid " has_grown=yes ;;
      esac
    done
  done
  for pid in $pids; do command kill -KILL "$pid"; done
}
