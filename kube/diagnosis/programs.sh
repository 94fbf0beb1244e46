# shellcheck shell=sh
# Prints the state of a program as `KEY VALUE` lines. One that works has no `state`. The caller defines:
#   pod_pid POD         Prints the pid of a static pod, or fails.
#   check PROGRAM       Runs the program's health check, and prints why it fails.
#   filter_log          Reduces the log on stdin to its errors.

print_log() { filter_log | sed 's/^/log /'; }

# is_healthy PROGRAM
is_healthy() {
  local output=''
  output=$(check "$1" 2>&1 </dev/null) && return
  echo 'state unhealthy'
  printf '%s\n' "$output" | tail -n 60 | sed 's/^/check /'
  return 1
}

# inspect_unit NAME
inspect_unit() {
  local state='' started=''
  state=$(systemctl is-active "$1.service")
  case $state in
    active | reloading) is_healthy "$1" && return ;;
    inactive | deactivating | '')
      if systemctl cat "$1.service" >/dev/null; then echo 'state stopped'; else echo 'state absent'; fi
      return
      ;;
  esac
  started=$(date -d "$(TZ=UTC systemctl show --value -p InactiveExitTimestamp "$1.service")" +%s)
  # A unit in a crash loop runs for a moment after each restart.
  case $(systemctl show --value -p SubState "$1.service"),$(systemctl show --value -p NRestarts "$1.service"),$(($(date +%s) - ${started:-0})) in
    auto-restart* | failed,* | *,[1-9]*,[0-4]) echo 'state crashed' ;;
    *) echo 'state unhealthy' ;;
  esac
  # The errors of earlier starts may be long corrected.
  journalctl -q -u "$1.service" --since "@$((${started:-15} - 15))" -n 3000 -o cat | grep -avE "^($1.service: [CFSU]|Failed to start |St[a-z]* $1)" | print_log
}

# inspect_pod NAME
inspect_pod() {
  local manifest="/etc/kubernetes/manifests/$1.yaml" file='' newest='' is_running='' rejection='' since=''
  echo 'pod yes'
  [ -f "$manifest" ] || { echo 'state absent'; return; }
  if pod_pid "$1" >/dev/null; then
    is_healthy "$1" && return
    is_running=yes
  fi
  # The kubelet reads the manifests every 20 s, and reports one that it rejects each time.
  if rejection=$(journalctl -q -u kubelet.service --since -25s -o cat | grep -aF "err=\"$manifest: "); then
    echo 'state not-started'
    printf '%s\n' "$rejection" | print_log
    return
  fi
  for file in /var/log/pods/kube-system_"$1"-*/"$1"/*.log; do
    [ -f "$file" ] || continue
    [ "$newest" ] && [ -z "$(find "$file" -newer "$newest")" ] || newest=$file
  done
  if [ "$newest" ]; then
    [ "$is_running" ] || echo 'state crashed'
    # The next start may succeed if one of its files has changed since the last.
    [ -z "$(find /etc/kubernetes -type f -cnewer "$newest")" ] || echo 'changed yes'
    # A running program repeats the errors that still matter. Each line starts with its local time.
    [ -z "$is_running" ] || since=$(date -d '30 seconds ago' +%FT%T)
    tail -n 3000 "$newest" | awk -v since="$since" '$1 >= since' | print_log
  elif [ -z "$is_running" ]; then
    echo 'state not-started'
    journalctl -q -u kubelet.service --since -5min -o cat | grep -aF "pod=\"kube-system/$1-" | grep -av 'mirror pod' | print_log
  fi
}

inspect_etcd() {
  if [ -f /etc/kubernetes/manifests/etcd.yaml ]; then inspect_pod etcd; else inspect_unit etcd; fi
}

# print_disk USER DIRECTORY
print_disk() {
  local usage=''
  usage=$(timeout 5 df --output=pcent,ipcent,target "$2") && printf '%s\n' "$1 ${usage##*Mounted on?}"
}
