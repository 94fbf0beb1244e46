# shellcheck shell=sh
# Calls a function at intervals while the script waits for a transfer. One timer can run at a time.

# start_timer SECONDS COMMAND...
# The command runs in a background process, whose variables last from one call to the next.
# Call it in a subshell: under bash, a timer that is stopped at once would run the script's EXIT trap.
start_timer() {
  local owner=$$
  # In a subshell, $$ is still the id of its parent.
  [ ! -r /proc/self/stat ] || read -r owner _ </proc/self/stat
  run_timer "$owner" "$@" &
  timer_pid=$!
}

# Ends the timer, and waits for all its processes. One that remained would keep its working directory busy.
stop_timer() {
  # A new process can lose a signal that its parent traps, as many scripts do with TERM.
  { kill -USR1 "$timer_pid" && wait "$timer_pid"; } 2>/dev/null || :
}

# run_timer OWNER SECONDS COMMAND...
run_timer() {
  local owner="$1" seconds="$2" earlier_job="$!"
  shift 2
  trap '{ [ "$!" = "$earlier_job" ] || kill -9 "$!"; wait; } 2>/dev/null; exit' USR1
  while :; do
    # If the script is killed, `sleep` must hold neither its output nor a lock, which is descriptor 9.
    sleep "$seconds" >/dev/null 2>&1 9>&- &
    wait "$!" && kill -0 "$owner" 2>/dev/null || return 0
    "$@"
  done
}
