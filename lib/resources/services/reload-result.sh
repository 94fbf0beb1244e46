# shellcheck shell=sh disable=SC2034
# Finds out whether nginx, haproxy or Apache has accepted a reload, which for systemd ends once the signal is sent.
#
# Each of them has a master process that starts new workers for a new configuration. Old workers say nothing, because they
# stay for as long as their connections. If the configuration cannot be used, nginx and haproxy start none, and Apache exits.
#
# The caller defines `property`, which prints a property of the unit.

# Call it before the reload. It leaves $master empty if the result cannot be known.
observe_master() {
  local attempts=50
  master=$(property MainPID) daemon='' error_log=''
  { read -r daemon <"/proc/$master/comm"; } 2>/dev/null

  # The bits of SIGHUP, SIGUSR2 and SIGUSR1 in the masks of proc_pid_status(5).
  case $daemon in
    nginx | openresty) signal_bit=1 ;;
    haproxy) signal_bit=2048 ;;
    apache2 | httpd) signal_bit=512 ;;
    *) master='' && return ;;
  esac

  # The workers of an earlier reload that is still in progress must not count for this one.
  until is_master_idle; do
    attempts=$((attempts - 1))
    [ "$attempts" -gt 0 ] || break
    sleep 0.2
  done

  old_workers=$(list_workers) old_invocation=$(property InvocationID)
  [ "$old_workers" ] || grep -qs '^nginx: master' "/proc/$master/cmdline" || master=''
  error_log=$(readlink "/proc/$master/fd/2")
  error_log_size=$(stat -c %s -- "$error_log" 2>/dev/null)
}

# Prints the PID and the start time of each worker. They are fields 1 and 22 of proc_pid_stat(5), and the parent is field 4.
list_workers() {
  cat /proc/[0-9]*/stat 2>/dev/null |
    awk -v name="($daemon)" -v master="$master" '$2 == name && $3 != "Z" && $4 == master { print $1 ":" $22 }'
}

# nginx and haproxy block the signal while they load a configuration, however long that takes. Since 3.1, haproxy's new
# worker loads it, and the unit is `reloading` until then.
is_master_idle() {
  local field='' value='' is_sleeping=''
  while read -r field value _; do
    case $field in
      State:) [ "$value" != S ] || is_sleeping=1 ;;
      ShdPnd: | SigBlk:) [ $((0x${value#"${value%????}"} & signal_bit)) = 0 ] || return 1 ;;
    esac
  done 2>/dev/null <"/proc/$master/status"
  [ "$is_sleeping" ] && [ "$(property ActiveState)" = active ]
}

# await_reload SECONDS
# Sets $rejection to `kept` if the daemon has kept its previous configuration, to `exited` if it has exited, to `dead`
# if its new workers have, and to `loading` if it has not decided in time. It stays empty if the daemon has accepted the reload.
await_reload() {
  local attempts=$(($1 * 5)) idle=0
  rejection=''
  while [ "$master" ]; do
    [ "$attempts" -gt 0 ] || { rejection=loading && return; }
    if [ ! -e "/proc/$master" ]; then
      # A unit without ExecReload= has been restarted.
      case $(property InvocationID) in '' | "$old_invocation") rejection=exited ;; esac
      return
    fi

    if is_master_idle; then
      list_workers | grep -qvxF "$old_workers" && return
      idle=$((idle + 1))
    else
      idle=0
    fi

    # Apache also sleeps while it resolves a name, and starts no worker while old ones fill its scoreboard.
    case $daemon in
      apache2 | httpd) [ "$idle" -lt 50 ] || return ;;
      *)
        if [ "$idle" -ge 5 ]; then
          if [ "$(list_workers)" ]; then rejection=kept; else rejection=dead; fi
          return
        fi
        ;;
    esac
    attempts=$((attempts - 1))
    sleep 0.2
  done
}

# Prints the first errors since the reload, for a daemon that does not log to the journal. Lines about requests are left out.
print_reload_errors() {
  [ -f "$error_log" ] || return 0
  tail -c "+$((error_log_size + 1))" -- "$error_log" | grep -vE 'client[: ]|(\[|:)(notice|info|debug|warn)]' |
    awk '{ message = $0; sub(/^.*#[0-9]+: /, "", message) } !seen[message]++' | head -n 3
}
