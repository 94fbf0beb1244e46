# shellcheck shell=sh
# Starts and stops static pods that are not kubeadm's.
#
# The files of a pod, below /etc/kubernetes:
#   manifests/FILE              The manifest. The kubelet runs every file there, so it is only written by a rename.
#   static-pod.FILE.konverge    The new manifest, while it is uploaded.
#   static-pod.FILE.before      The previous manifest, until the new pod has started.
#   konverge/static-pods/FILE   Marks the manifest as konverge's. It holds `unfinished` until the pod has started.
#
# The caller defines `cri`, which runs crictl. For `replace_pod` it also defines these functions:
#   pull_images      Pulls the images of the new pod.
#   await_stopped    Waits until neither the previous nor the new pod runs.
#   await_started    Waits until the new pod runs.
#   print_failure    Prints why it does not.

# stage_manifest FILE SIZE
# Reads the manifest from stdin.
stage_manifest() {
  local staged="/etc/kubernetes/static-pod.$1.konverge"
  mkdir -p /etc/kubernetes/manifests /etc/kubernetes/konverge/static-pods || return 1
  (umask 077 && rm -f "$staged" && cat >"$staged") && [ "$(wc -c <"$staged")" -eq "$2" ] && sync "$staged" && return
  rm -f "$staged"
  echo "cannot upload the manifest $1" >&2
  return 1
}

# install_manifest FILE STATE
# Installs the staged manifest. STATE is the content of its marker.
install_manifest() {
  echo "$2" >"/etc/kubernetes/konverge/static-pods/$1" &&
    mv -fT "/etc/kubernetes/static-pod.$1.konverge" "/etc/kubernetes/manifests/$1"
}

# replace_pod FILE RESTART
# Installs the staged manifest, and restores the previous one if its pod does not start. With RESTART=yes the previous
# pod stops first, so that it cannot be mistaken for the new one.
replace_pod() {
  local manifest="/etc/kubernetes/manifests/$1" before="/etc/kubernetes/static-pod.$1.before"
  local marker="/etc/kubernetes/konverge/static-pods/$1" was_marked=''

  # Continue if the connection is lost.
  trap '' HUP PIPE
  pull_images
  [ ! -e "$marker" ] || was_marked=yes

  # After an interrupted run, the existing copy is the last manifest that worked.
  if [ -f "$manifest" ] && [ ! -e "$before" ]; then
    (umask 077 && cat "$manifest" >"$before.part") && mv -f "$before.part" "$before" || return 1
  fi
  echo unfinished >"$marker" || return 1

  if { [ "$2" != yes ] || { rm -f "$manifest" && await_stopped; }; } && install_manifest "$1" unfinished && await_started; then
    rm -f "$before" && echo 'done' >"$marker"
    return
  fi

  print_failure >&2
  rm -f "/etc/kubernetes/static-pod.$1.konverge"
  if [ -e "$before" ]; then
    mv -fT "$before" "$manifest" || return 1
    [ -n "$was_marked" ] || rm -f "$marker"
  else
    rm -f "$manifest" "$marker"
  fi
  return 65
}

# Sends SIGTERM to the containers of the static pods that are not kubeadm's, and kills each after its grace period, of at
# most five minutes. `crictl stopp` would kill them at once. Stop the kubelet first, because it would restart them.
terminate_other_static_pods() {
  local pod status container grace jobs=''
  for pod in $(cri pods -q --state ready 2>/dev/null); do
    status=$(cri inspectp "$pod" 2>/dev/null) || continue
    printf '%s\n' "$status" | grep -q '"kubernetes.io/config.source": *"file"' || continue
    printf '%s\n' "$status" | grep -qE '"component": *"(etcd|kube-apiserver|kube-controller-manager|kube-scheduler)"' && continue
    for container in $(cri ps -q --pod "$pod" 2>/dev/null); do
      grace=$(cri inspect "$container" 2>/dev/null |
        sed -n 's/.*"io.kubernetes.pod.terminationGracePeriod": *"\([0-9][0-9]*\)".*/\1/p' | head -n 1)
      [ "${grace:=30}" -le 300 ] || grace=300
      cri stop --timeout "$grace" "$container" >/dev/null 2>&1 &
      jobs="$jobs $!"
    done
  done
  for container in $jobs; do wait "$container"; done
  return 0
}
