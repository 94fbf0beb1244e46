# shellcheck shell=sh
# Repeats the check of a wait. The caller defines the functions of limited-check.sh, and:
#   konverge_attempt LIMIT   Sets konverge_output to what the check prints, and returns like konverge_run_limited.

# Sets konverge_now. It uses /proc/uptime, because the condition may be that the clock has been set.
konverge_read_time() {
  read -r konverge_now _ </proc/uptime
  konverge_now=$((${konverge_now%.*} * 100 + 1${konverge_now#*.} - 100))
}

# Prints the last line of the check's output, unless it has not changed.
konverge_print_progress() {
  local line=''
  line=$(printf '%s\n' "$konverge_output" | tail -n 1)
  line=${line:-the check fails without output}
  [ "$line" = "$konverge_shown" ] || printf '%s\n' "$line"
  konverge_shown=$line
}

# konverge_wait LIMIT PAUSE SPENT MINIMUM
# SPENT is the part of LIMIT that has passed before. An attempt may take the rest of the time, or MINIMUM if that is more.
# On a timeout, prints the last output to stderr and the real time as the last line of stdout, and fails.
konverge_wait() {
  local konverge_start='' konverge_left=$(($1 - $3)) konverge_code='' konverge_seen='' konverge_shown=''
  konverge_read_time
  konverge_start=$((konverge_now - $3))
  while :; do
    konverge_attempt $((konverge_left > $4 ? konverge_left : $4))
    konverge_code=$?
    [ "$konverge_code" != 0 ] || return 0
    # A check that was stopped often has no output yet.
    if [ "$konverge_code" = 1 ] || [ "$konverge_output" ]; then konverge_seen=$konverge_output; fi
    konverge_read_time
    konverge_left=$((konverge_start + $1 - konverge_now))
    [ "$konverge_left" -gt 0 ] || break
    konverge_print_progress
    (konverge_sleep $((konverge_left < $2 ? konverge_left : $2)))
    konverge_read_time
    konverge_left=$((konverge_start + $1 - konverge_now))
  done
  [ -z "$konverge_seen" ] || printf '%s\n' "$konverge_seen" | tail -n 20 >&2
  [ "$konverge_code" = 1 ] || echo 'the last check was still running, and was stopped; if it needs longer, raise seconds' >&2
  echo "timed out after $(((konverge_now - konverge_start) / 100)) s"
  return 1
}
