# shellcheck shell=sh
# Changes the configuration of kube-proxy, for `kubeProxyConfigured` in kube-proxy.ts. Its pods have no readiness probe,
# so the DaemonSet alone would replace them all with pods that crash.
#
# The caller defines these functions:
#   k ARGUMENT...          Runs kubectl.
#   wait_until COMMAND...  Repeats the command until it succeeds, and fails after a time limit.
#   keeps COMMAND...       Repeats the command for some seconds, and fails as soon as it does.

# roll_out CHANGE RESTART UNDO
# CHANGE and UNDO are patches of the ConfigMap, and RESTART is one of the DaemonSet. Unless UNDO is empty, one pod tries
# the change. If that fails, it prints the node and the pod's last log lines, and returns 65.
roll_out() {
  local change="$1" restart="$2" undo="$3" pods='' node='' pod='' state='' log=''

  # The trial must end even if the connection is lost.
  trap '' HUP PIPE

  # Without a ready pod, there is nothing to protect.
  if [ -n "$undo" ]; then
    pods=$(on_pods get -o 'jsonpath={range .items[*]}{.status.conditions[?(@.type=="Ready")].status} {.spec.nodeName}{"\n"}{end}') || return 1
    node=$(printf '%s\n' "$pods" | sed -n 's/^True //p' | sort | head -n 1)
  fi

  patch_object configmap "$change" || return 1
  if [ -n "$node" ] && ! { replace_pod && keeps is_running; }; then
    log=$(k -n kube-system logs "$pod" --tail 5 2>&1)
    wait_until patch_object configmap "$undo" || return 1
    replace_pod
    printf '%s\n' "$node" "$log"
    return 65
  fi
  patch_object daemonset "$restart"
}

# patch_object KIND PATCH
patch_object() {
  k -n kube-system patch "$1" kube-proxy --type merge -p "$2" >/dev/null
}

# on_pods VERB ARGUMENT...
on_pods() {
  local verb="$1"
  shift
  k -n kube-system "$verb" pods -l k8s-app=kube-proxy "$@"
}

# Replaces the pod on the caller's `node`, and waits until its container has started.
replace_pod() {
  on_pods delete --field-selector "spec.nodeName=$node" --wait=false >/dev/null && wait_until has_started
}

# Sets the caller's `pod`, and its `state` to READY,RESTARTS,EXIT_CODE. Both stay as they are if the API does not answer.
read_pod() {
  local rows=''
  rows=$(on_pods get --field-selector "spec.nodeName=$node" -o 'go-template={{range .items}}{{if not .metadata.deletionTimestamp}}{{.metadata.name}} {{range .status.containerStatuses}}{{if eq .name "kube-proxy"}}{{.ready}},{{.restartCount}},{{with .state.terminated}}{{.exitCode}}{{end}}{{end}}{{end}}{{end}}{{end}}') || return 1
  pod=${rows%% *}
  state=${rows#* }
}

has_started() {
  read_pod && [ -n "$state" ] && [ "$state" != false,0, ]
}

is_running() {
  read_pod
  [ "$state" = true,0, ]
}
