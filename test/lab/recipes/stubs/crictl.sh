#!/bin/sh
# Stub of crictl 1.32.0. Implements the commands that kubeadm and konverge use with containerd's ctr.
set -u
die() { echo "crictl (konverge lab stub): $*" >&2; exit 1; }
endpoint='' config=/etc/crictl.yaml

while :; do
  case ${1-} in
    -r | --runtime-endpoint | -i | --image-endpoint) endpoint=$2; shift 2 ;;
    --runtime-endpoint=* | --image-endpoint=* | -r=* | -i=*) endpoint=${1#*=}; shift ;;
    -c | --config) config=$2; shift 2 ;;
    --config=*) config=${1#*=}; shift ;;
    -t | --timeout) shift 2 ;;
    -D | -D=* | --debug | --timeout=*) shift ;;
    --version | -v) echo 'crictl version 1.32.0'; exit 0 ;;
    -*) die "flag provided but not defined: $1" ;;
    *) break ;;
  esac
done
[ -n "$endpoint" ] || [ ! -r "$config" ] || endpoint=$(sed -n 's/^runtime-endpoint: *//p' "$config" | tr -d '" ')
socket=${endpoint:-/run/containerd/containerd.sock}
socket=${socket#unix://}

ctr=$(command -v ctr || echo /usr/local/bin/ctr)
call() { "$ctr" --address "$socket" --namespace k8s.io "$@"; }
# Expands a short image name, because containerd requires fully qualified names.
full() {
  case $1 in
    *.*/* | *:*/* | localhost/*) name=$1 ;;
    */*) name=docker.io/$1 ;;
    *) name=docker.io/library/$1 ;;
  esac
  case ${name##*/} in *:* | *@*) ;; *) name=$name:latest ;; esac
  printf '%s\n' "$name"
}
label() { printf 'labels."%s"' "$1"; }
# Prints the value of a label of a container.
label_of() { call containers info "$1" 2>/dev/null | sed -n "s|.*\"$2\": \"\([^\"]*\)\".*|\1|p" | head -n 1; }
running() { call tasks list | awk '$3 == "RUNNING" { print $1 }'; }
# usage: list KIND   prints the ids of the sandboxes or containers that match $filter and $state
list() {
  ids=$(call containers list -q "$(label io.cri-containerd.kind)==$1$filter") || die "cannot list the ${1}s at $socket"
  live=$(running)
  for id in $ids; do
    case $live in *"$id"*) actual=running ;; *) actual=exited ;; esac
    [ "${state:-$actual}" != "$actual" ] || echo "$id"
  done
}
# Lists a sandbox and the containers of its pod.
same_pod() {
  uid=$(label_of "$1" io.kubernetes.pod.uid)
  [ -z "$uid" ] || call containers list -q "$(label io.kubernetes.pod.uid)==$uid"
}
# Avoid --all: runc would look for processes in the devices cgroup, which is empty on these hosts.
end() { call tasks kill --signal SIGKILL "$1" >/dev/null 2>&1; sleep 1; call tasks delete "$1" >/dev/null 2>&1; }
forget() { call containers delete "$1" >/dev/null 2>&1; }

command=${1-}
[ $# -eq 0 ] || shift
# As in crictl, flags precede the arguments. A flag that the stub does not implement is refused, never ignored.
quiet='' all='' force='' state='' filter=''
while [ $# -gt 0 ]; do
  case $1 in --*=*) flag=${1%%=*} value=${1#*=}; shift; set -- "$flag" "$value" "$@" ;; esac
  case $command:$1 in
    ps:-q | ps:--quiet | pods:-q | pods:--quiet | images:-q | images:--quiet) quiet=1 ;;
    ps:-a | ps:--all | rmp:-a | rmp:--all) all=1 ;;
    ps:-aq | ps:-qa) all=1 quiet=1 ;;
    rm:-f | rm:--force | rmp:-f | rmp:--force) force=1 ;;
    ps:--name) filter="$filter,$(label io.kubernetes.container.name)~=\"$2\""; shift ;;
    pods:--name) filter="$filter,$(label io.kubernetes.pod.name)~=\"$2\""; shift ;;
    ps:--namespace | pods:--namespace) filter="$filter,$(label io.kubernetes.pod.namespace)~=\"$2\""; shift ;;
    ps:--label | pods:--label) filter="$filter,$(label "${2%%=*}")==\"${2#*=}\""; shift ;;
    ps:-p | ps:--pod) filter="$filter,$(label io.kubernetes.pod.uid)==\"$(label_of "$2" io.kubernetes.pod.uid)\""; shift ;;
    ps:-s | ps:--state | pods:-s | pods:--state)
      case $command:$(echo "$2" | tr '[:upper:]' '[:lower:]') in
        ps:running | pods:ready) state=running ;;
        ps:exited | pods:notready) state=exited ;;
        *) die "$command: the state $2 is not defined or not answered" ;;
      esac
      shift ;;
    *:-*) die "$command: the flag $1 is not defined or not answered" ;;
    *) break ;;
  esac
  shift
done
target=${1-}

case $command in
  version)
    server=$(call version 2>/dev/null | awk '/^Server/ { seen = 1 } seen && /Version:/ { print $2; exit }')
    [ -n "$server" ] || die "cannot connect to $socket"
    printf 'Version:  0.1.0\nRuntimeName:  containerd\nRuntimeVersion:  %s\nRuntimeApiVersion:  v1\n' "$server" ;;
  info)
    call version >/dev/null 2>&1 || die "cannot connect to $socket"
    call plugins list 2>/dev/null | grep -q 'io.containerd.grpc.v1 .*cri .* ok' ||
      die 'rpc error: code = Unimplemented desc = unknown service runtime.v1.RuntimeService'
    network=false
    ls /etc/cni/net.d/*.conf* >/dev/null 2>&1 && network=true
    cat <<JSON
{
  "status": {
    "conditions": [
      { "type": "RuntimeReady", "status": true, "reason": "", "message": "" },
      { "type": "NetworkReady", "status": $network, "reason": "", "message": "" }
    ]
  }
}
JSON
    ;;
  pull) call images pull --hosts-dir /etc/containerd/certs.d "$(full "$target")" >/dev/null || exit 1
    echo "Image is up to date for $target" ;;
  inspecti) name=$(full "$target")
    found=$(call images list "name==$name" 2>/dev/null | awk 'NR > 1 { print $3; exit }')
    [ -n "$found" ] || die "no such image \"$target\" present"
    printf '{ "status": { "id": "%s", "repoTags": ["%s"] } }\n' "$found" "$name" ;;
  images | image | img)
    [ -n "$quiet" ] || echo 'IMAGE TAG IMAGE-ID SIZE'
    call images list 2>/dev/null | awk -v quiet="$quiet" 'NR > 1 && $1 !~ /^sha256:/ && $1 !~ /@/ {
      name = $1; sub(/:[^:\/]*$/, "", name); tag = substr($1, length(name) + 2)
      if (quiet) print $3; else print name, tag, $3, $4 $5 }' ;;
  rmi) call images remove "$(full "$target")" ;;
  pods)
    [ -n "$quiet" ] || echo 'POD ID'
    list sandbox ;;
  ps)
    [ -n "$all$state" ] || state=running
    [ -n "$quiet" ] || echo CONTAINER
    list container ;;
  stop | rm | stopp | rmp)
    targets=$*
    [ -z "$all" ] || targets=$(list sandbox) || exit 1
    for target in $targets; do
      case $command in
        rm*) [ -n "$force" ] || ! running | grep -qxF "$target" || die "$target is running, please stop it first" ;;
      esac
      case $command in stopp | rmp) members=$(same_pod "$target") ;; *) members=$target ;; esac
      for id in $members; do
        end "$id"
        case $command in rm*) forget "$id" ;; esac
      done
      echo "$command $target"
    done ;;
  *) die "command '$command' is not answered" ;;
esac
