# shellcheck shell=sh
# Replaces the manifests of static pods, and restores them if a pod does not become healthy.
#
# The files of a pod, below /etc/kubernetes:
#   manifests/POD.yaml   The manifest that the kubelet runs. It is only replaced by a rename, so it is never missing.
#   POD.yaml.konverge    The new manifest, which the caller has staged.
#   POD.yaml.before      The previous manifest. While it exists, the restart is unfinished.
#
# The caller defines these functions:
#   pod_pid POD          Prints the pid of the pod's process, or fails if it has none.
#   passes_check POD     Succeeds if the pod is healthy.
#   tail_log             Prints the last lines of the pod log on stdin.
#
# The renewal timer's program contains this code, so a change of it rewrites that program on every host.

# replace_static_pods IRREVERSIBLE POD...
# IRREVERSIBLE lists the pods that keep their new manifest if another pod fails.
replace_static_pods() {
  local irreversible="$1" old_pids old_logs pod failed_pod=''
  shift

  # Continue if the connection is lost.
  trap '' HUP PIPE
  umask 077

  # Change nothing unless every pod has a staged manifest, and a copy of its current one.
  for pod; do
    [ -s "/etc/kubernetes/$pod.yaml.konverge" ] || return 1
    cp -p "/etc/kubernetes/manifests/$pod.yaml" "/etc/kubernetes/$pod.yaml.before" || return 1
  done

  # Stop the API server first. Its open requests need etcd, and while it is up without etcd, the kubelet's request for
  # the mirror pod delays the start of etcd by 34 s.
  old_pids=$(list_pids "$@")
  if has_word "$*" kube-apiserver; then
    stop_pods "$old_pids" kube-apiserver
  fi
  stop_pods "$old_pids" "$@"
  await_cleanup "$old_pids" "$@"

  # Neither a process nor a log that exists now belongs to a new manifest.
  old_pids=$(list_pids "$@")
  old_logs=$(echo /var/log/pods/kube-system_"$1"-*/"$1"/*.log)

  # Start the new pods. Of several pods, one can exit only because another is not up yet, so their exits do not count.
  local counts_exits=no
  [ $# -gt 1 ] || counts_exits=yes
  if install_staged "$@" && await_restart "$old_pids" "$old_logs" "$counts_exits" "$@"; then
    for pod; do
      rm -f "/etc/kubernetes/$pod.yaml.before"
    done
    return 0
  fi

  roll_back "$failed_pod" "$irreversible" "$@"
  return 1
}

# stop_pods OLD_PIDS POD...
# Waits up to 40 s for the old processes to exit.
#
# If a pod's predecessor still exists, the kubelet tries to start it again only after 10 to 15 s (allowPodStart in
# pkg/kubelet/pod_workers.go). So an interim manifest stops the old pod, and the staged one is installed when it can start
# at once. Rewriting the interim manifest every 2 s postpones its own start.
stop_pods() {
  local old_pids="$1" deadline next_write=0 revision=0 running pod
  shift
  deadline=$(deadline_in 40)
  while :; do
    running=$(list_old_pods "$old_pids" "$@")
    [ -n "$running" ] || return 0
    if has_passed "$next_write"; then
      for pod in $running; do
        install_interim "$pod" "$revision"
      done
      revision=$((revision + 1))
      next_write=$(($(uptime_seconds) + 2))
    fi
    sleep 0.25
    ! has_passed "$deadline" || return 0
  done
}

# install_interim POD REVISION
# The interim manifest differs from the staged one only in an ignored field, so it also serves if this script is killed.
install_interim() {
  local pod="$1" revision="$2"
  local interim="/etc/kubernetes/$pod.yaml.interim"
  sed "s/^metadata:$/&\n  generateName: interim-$revision/" "/etc/kubernetes/$pod.yaml.konverge" >"$interim" &&
    mv -f "$interim" "/etc/kubernetes/manifests/$pod.yaml"
}

# await_cleanup OLD_PIDS POD...
# Gives the kubelet at least 4 s to remove the directories of the stopped pods.
await_cleanup() {
  local old_pids="$1" deadline pod
  shift
  deadline=$(($(uptime_seconds) + 5))
  for pod; do
    while ! has_passed "$deadline" && ls -d /var/lib/kubelet/pods/*/containers/"$pod" >/dev/null 2>&1; do
      sleep 0.25
    done
  done
  # The kubelet releases the name of a pod up to a second after it has removed the directory.
  if [ -n "$old_pids" ]; then
    sleep 1.5
  fi
}

# install_staged POD...
# On failure, it sets the caller's `failed_pod`.
install_staged() {
  local pod
  for pod; do
    mv -f "/etc/kubernetes/$pod.yaml.konverge" "/etc/kubernetes/manifests/$pod.yaml" && continue
    failed_pod=$pod
    return 1
  done
}

# await_restart OLD_PIDS OLD_LOGS COUNTS_EXITS POD...
# Waits up to 150 s in all for a new, healthy process of each pod. If COUNTS_EXITS is `yes`, it gives up as soon as the
# pod has exited twice. On failure, it sets the caller's `failed_pod`.
await_restart() {
  local old_pids="$1" seen_logs="$2" counts_exits="$3" starts=0 deadline pod log
  shift 3
  deadline=$(deadline_in 150)
  for pod; do
    until is_new_and_healthy "$old_pids" "$pod"; do
      failed_pod=$pod
      ! has_passed "$deadline" || return 1

      # Each start adds a log file, and the old pod has one. A third start indicates a crash loop.
      [ "$(list_recent_logs "$pod" | wc -l)" -lt 4 ] || return 1

      # The kubelet restarts a failed container at once, and soon deletes the earlier log, so count logs as they appear.
      if [ "$counts_exits" = yes ]; then
        for log in $(list_recent_logs "$pod"); do
          if [ -s "$log" ] && ! has_word "$seen_logs" "$log"; then
            seen_logs="$seen_logs $log"
            starts=$((starts + 1))
          fi
        done
        [ "$starts" -lt 2 ] || pod_pid "$pod" >/dev/null || return 1
      fi
      sleep 1
    done
  done
}

# roll_back FAILED_POD IRREVERSIBLE POD...
# Restores the previous manifests, waits for their pods, and reports the failure on stderr.
roll_back() {
  local culprit="$1" irreversible="$2" rejected_pids='' result='the previous manifest was restored'
  local last_lines manifest previous pod
  shift 2

  # Read the log before the restored pod writes a newer one.
  last_lines=$(list_recent_logs "$culprit" | xargs -r ls -1t | head -n 1 | xargs -r cat | tail_log)

  # An irreversible pod is restored only if it has failed itself.
  for pod in $irreversible; do
    [ "$pod" = "$culprit" ] || rm -f "/etc/kubernetes/$pod.yaml.before"
  done

  for pod; do
    manifest="/etc/kubernetes/manifests/$pod.yaml"
    previous="/etc/kubernetes/$pod.yaml.before"
    [ -f "$previous" ] || continue
    # The kubelet restarts only a pod whose manifest changes.
    if [ "$(cat "$previous")" != "$(cat "$manifest")" ]; then
      rejected_pids="$rejected_pids $(list_pids "$pod")"
    fi
    # The copy has kept its modification time, which `list_recent_logs` compares with.
    mv -f "$previous" "$manifest" && touch "$manifest"
  done

  await_restart "$rejected_pids" '' no "$@" || result="$result, but the pod is still unhealthy"
  printf '%s\n' "$culprit did not become healthy: $result. Its last log lines:" "$last_lines" >&2
}

# list_pids POD...
# Prints the pids of the pods that are running, each followed by a space.
list_pids() {
  local pod pid
  for pod; do
    if pid=$(pod_pid "$pod"); then
      printf '%s ' "$pid"
    fi
  done
}

# list_old_pods OLD_PIDS POD...
# Prints the pods whose old process is still running.
list_old_pods() {
  local old_pids="$1" pod pid
  shift
  for pod; do
    if pid=$(pod_pid "$pod") && has_word "$old_pids" "$pid"; then
      echo "$pod"
    fi
  done
}

# is_new_and_healthy OLD_PIDS POD
is_new_and_healthy() {
  local old_pids="$1" pod="$2" pid
  pid=$(pod_pid "$pod") && ! has_word "$old_pids" "$pid" && passes_check "$pod" >/dev/null 2>&1
}

# list_recent_logs POD
# Prints the pod's log files that were written after its manifest.
list_recent_logs() {
  find /var/log/pods/kube-system_"$1"-*/"$1" -name '*.log' -newer "/etc/kubernetes/manifests/$1.yaml" 2>/dev/null
}

# has_word LIST WORD
has_word() {
  case " $1 " in
    *" $2 "*) return 0 ;;
    *) return 1 ;;
  esac
}

# Unlike the time of day, the uptime never jumps.
uptime_seconds() {
  local seconds
  read -r seconds _ </proc/uptime
  echo "${seconds%.*}"
}

# deadline_in SECONDS
# Prints the uptime after that many seconds, scaled by the host's `timeoutMultiplier`.
deadline_in() {
  echo $(($(uptime_seconds) + $1 * ${KONVERGE_PATIENCE:-1}))
}

# has_passed UPTIME
has_passed() {
  [ "$(uptime_seconds)" -ge "$1" ]
}
