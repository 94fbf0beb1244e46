# shellcheck shell=sh
# Ends an image pull that has stalled. containerd's own limit ignores a layer until its first MiB has arrived, and neither
# crictl nor ctr has one.
#
# The caller defines the functions of timer.sh.

# watch_pull SOCKET STALL_SECONDS COMMAND...
# Runs a command that pulls through the containerd at SOCKET. A function must `exec` its program.
watch_pull() {
  local socket="$1" stall_seconds="$2" interval=10 idle_seconds=0 last_progress='' client='' code=0
  shift 2
  "$@" &
  client=$!
  start_timer "$interval" check_pull
  wait "$client" 2>/dev/null || code=$?
  stop_timer
  return "$code"
}

# Pulls share layers and download slots, so the progress of any of them counts.
check_pull() {
  local daemons='' progress=''
  daemons=$(find_containerd)
  # shellcheck disable=SC2086 # The ids are separate arguments.
  progress=$(list_open_content $daemons; list_received $daemons "$client")

  idle_seconds=$((idle_seconds + interval))
  # containerd has a complete blob open while it unpacks it. A daemon that cannot be seen is left alone.
  case $progress in *blob*) idle_seconds=0 ;; esac
  if [ -z "$daemons" ] || [ "$progress" != "$last_progress" ]; then idle_seconds=0; fi
  last_progress=$progress

  [ "$idle_seconds" -ge "$stall_seconds" ] || return 0
  echo "the pull has made no progress for $idle_seconds s" >&2
  kill -9 "$client"
}

# Prints the id of each containerd that sees this socket. One in a container does not.
find_containerd() {
  local process=''
  grep -lsx containerd /proc/[0-9]*/comm | while read -r process; do
    process=${process%/comm}
    # shellcheck disable=SC3013 # dash, bash and BusyBox have -ef.
    if [ "$process/root$socket" -ef "$socket" ]; then echo "${process#/proc/}"; fi
  done
}

# list_open_content PID...
# Prints the size of each layer that is being written to the content store, and `blob` for each one that is being read.
list_open_content() {
  local pid='' link=''
  for pid; do stat -c %N "/proc/$pid/fd/"*; done 2>/dev/null | tr -d "'" | while read -r link; do
    case $link in
      *.content/ingest/*/data) stat -L -c %s "${link%% *}" 2>/dev/null ;;
      *.content/blobs/*) echo blob ;;
    esac
  done | sort
}

# list_received PID...
# Prints what each TCP connection has received, because the content store grows only in steps of 1 MiB. The unit of
# 10 kB ignores pings and requests for metrics.
list_received() {
  ss -tinp 2>/dev/null | awk -v pids=" $* " '
    /^[^ \t]/ { is_ours = match($0, /pid=[0-9]+/) && index(pids, " " substr($0, RSTART + 4, RLENGTH - 4) " ") }
    is_ours && match($0, /bytes_received:[0-9]+/) && RLENGTH > 19 { print substr($0, RSTART + 15, RLENGTH - 19) }' | sort
}
